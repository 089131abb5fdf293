//! Ends a run cleanly on signals.

use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, ensure};
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};

static INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// Makes SIGINT, SIGTERM and SIGHUP end the run at its next wait, so that everything it has started is
/// removed. Signals are not blocked, because started programs would inherit that.
///
/// # Errors
/// If the kernel refuses.
#[expect(unsafe_code, reason = "what is done on a signal has to be safe there")]
pub(crate) fn listen() -> Result<()> {
    let action = SigAction::new(SigHandler::Handler(tell), SaFlags::SA_RESTART, SigSet::empty());
    for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP] {
        // SAFETY: `tell` only stores to an atomic, which is safe in a signal handler.
        unsafe { sigaction(signal, &action) }.context("listen to signals")?;
    }
    Ok(())
}

extern "C" fn tell(_signal: i32) {
    INTERRUPTED.store(true, Ordering::Relaxed);
}

/// Fails if the run was interrupted.
pub(crate) fn check() -> Result<()> {
    ensure!(!INTERRUPTED.load(Ordering::Relaxed), "told to stop");
    Ok(())
}
