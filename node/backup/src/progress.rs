//! How far a long call is, and the way to end it early.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::{Duration, Instant};

use crate::{Error, Result};

/// How often a call that waits looks whether it was cancelled.
pub(crate) const GLANCE: Duration = Duration::from_millis(50);

/// How long the lock of another is waited for.
const LOCK_WAIT: Duration = Duration::from_mins(1);

/// Shared between a call and whoever watches it. A call resets the two counters when it knows its total.
#[derive(Debug, Default)]
pub struct Progress {
    pub done_bytes: AtomicU64,
    pub total_bytes: AtomicU64,
    /// Makes the call return [`Error::Cancelled`] soon.
    pub cancelled: AtomicBool,
}

/// The watcher's hold on a call that runs on another thread. Dropping it cancels the call.
#[derive(Debug, Default)]
pub struct CancelGuard(Arc<Progress>);

impl CancelGuard {
    pub fn progress(&self) -> Arc<Progress> {
        Arc::clone(&self.0)
    }
}

impl Drop for CancelGuard {
    fn drop(&mut self) {
        self.0.cancelled.store(true, Relaxed);
    }
}

impl Progress {
    /// Repeats a call for a while, as long as it meets a lock.
    ///
    /// # Errors
    /// That of the last attempt.
    pub fn once_unlocked<T>(&self, mut call: impl FnMut() -> Result<T>) -> Result<T> {
        let start = Instant::now();
        loop {
            match call() {
                Err(Error::Locked(_)) if start.elapsed() < LOCK_WAIT => {
                    // Two that lock at the same moment both give way, so they must not come back together.
                    let [spread]: [u8; 1] = crate::format::random();
                    self.sleep(Duration::from_millis(200 + 4 * u64::from(spread)))?;
                }
                done => return done,
            }
        }
    }

    pub(crate) fn start(&self, total_bytes: u64) {
        self.done_bytes.store(0, Relaxed);
        self.total_bytes.store(total_bytes, Relaxed);
    }

    pub(crate) fn advance(&self, bytes: u64) {
        self.done_bytes.fetch_add(bytes, Relaxed);
    }

    pub(crate) fn check(&self) -> Result<()> {
        if self.cancelled.load(Relaxed) { Err(Error::Cancelled) } else { Ok(()) }
    }

    pub(crate) fn sleep(&self, duration: Duration) -> Result<()> {
        let start = Instant::now();
        while let Some(left) = duration.checked_sub(start.elapsed()) {
            self.check()?;
            std::thread::sleep(left.min(GLANCE));
        }
        self.check()
    }
}
