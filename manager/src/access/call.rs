//! One request of a caller.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{Mutex, MutexGuard};
use skep_intent::Caller;

/// One request of a caller.
#[derive(Debug)]
pub struct Call {
    pub caller: Caller,
    /// The host name of the node that was called.
    pub manager: String,
    /// Like `stack deploy`.
    pub action: &'static str,
    /// The name of what the path refers to; empty if it names nothing.
    pub target: String,
    /// The stack of the target, as far as it is known.
    pub stack: String,
    images: Mutex<BTreeSet<(String, String)>>,
    recorded: AtomicBool,
}

impl Call {
    pub fn new(caller: Caller, manager: String, action: &'static str) -> Self {
        let (target, stack, images, recorded) = Default::default();
        Self { caller, manager, action, target, stack, images, recorded }
    }

    /// Notes that the stack has built this image, or that its registry gives it to the caller. That takes I/O, so the
    /// API finds it out before the write.
    pub fn prove_image(&self, stack: &str, image: &str) {
        self.images().insert((stack.into(), super::images::key(image)));
    }

    pub(super) fn has_proven(&self, stack: &str, image: &str) -> bool {
        self.images().contains(&(stack.into(), super::images::key(image)))
    }

    /// Whether the audit log has an entry for it.
    pub fn is_recorded(&self) -> bool {
        self.recorded.load(Ordering::Relaxed)
    }

    /// Also for a dry run, which needs none.
    pub fn mark_recorded(&self) {
        self.recorded.store(true, Ordering::Relaxed);
    }

    fn images(&self) -> MutexGuard<'_, BTreeSet<(String, String)>> {
        self.images.lock()
    }
}
