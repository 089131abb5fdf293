//! Checks that the kernel supports everything that the containers' network needs.

use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sched::{CloneFlags, unshare};
use skep_model::{Check, Finding, limits};
use tokio::sync::oneshot;

use crate::Result;
use crate::host::try_everything;

/// Creates all parts of a host's network in a temporary namespace.
pub(super) async fn check() -> Option<Finding> {
    /// A kernel does not lose features, and the trial holds up the creation of containers.
    static PASSED: AtomicBool = AtomicBool::new(false);
    if PASSED.load(Ordering::Relaxed) {
        return None;
    }
    let (sender, receiver) = oneshot::channel();
    let work = move || {
        // The receiver may be gone.
        let _ = sender.send(try_kernel());
    };
    // The thread, and with it the namespace, ends after the trial.
    let started = std::thread::Builder::new().name("skep-trial".into()).spawn(work);
    let tried = match started {
        Ok(_) => receiver.await.unwrap_or_else(|_| Err("its thread ended early".into())),
        Err(error) => Err(format!("cannot start a thread: {error}")),
    };
    PASSED.store(tried.is_ok(), Ordering::Relaxed);
    tried.err().map(judge)
}

/// Moves the calling thread to a new network namespace, and creates all parts of a host's network there.
///
/// # Errors
/// What the kernel has refused, for users.
pub fn try_kernel() -> std::result::Result<(), String> {
    unshare(CloneFlags::CLONE_NEWNET)
        .map_err(|error| format!("cannot create a network namespace: {error}"))?;
    let made: Result<()> = try_everything(Ipv4Addr::LOCALHOST, limits::TUNNEL_PORT_DEFAULT);
    made.map_err(|error| error.to_string())
}

fn judge(error: String) -> Finding {
    Finding::fault(Check::Kernel, format!("the kernel lacks a feature that the containers' network needs: {error}"))
        .cause("the kernel was built without vxlan, nf_tables, nft_nat, nft_numgen or veth, or its modules are not installed")
        .fix(
            "modprobe -a vxlan nf_tables nft_chain_nat nft_numgen nft_reject veth nf_conntrack; if a module is missing, install \
             the distribution's package of extra modules for the running kernel",
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn this_kernel_can_do_all() {
        assert_eq!(check().await, None);
        let finding = judge("the kernel refused to make the tunnel's link: not supported".into());
        assert!(finding.to_string().contains("make the tunnel's link") && finding.fix.contains("modprobe"));
    }
}
