//! Where descriptors are kept while no daemon runs.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::os::fd::OwnedFd;

use parking_lot::Mutex;

/// Keeps descriptors open while the daemon restarts, so that listening sockets and namespaces stay.
///
/// The keeper implements it. The names are ours. The calls may block for a moment.
pub trait DescriptorStore: Send + Sync + Debug {
    /// Stores `descriptors` under `name`, replacing earlier ones.
    fn hold(&self, name: &str, descriptors: Vec<OwnedFd>);
    /// Returns the descriptors stored under `name`, in the same order. The store may keep copies until
    /// [`Self::drop_held`] is called.
    fn take(&self, name: &str) -> Option<Vec<OwnedFd>>;
    /// Closes the descriptors stored under `name`, if there are any.
    fn drop_held(&self, name: &str);
}

/// A store in this process, for tests: descriptors outlive a [`crate::Network`], but not the daemon.
#[derive(Debug, Default)]
pub struct MemoryStore {
    held: Mutex<BTreeMap<String, Vec<OwnedFd>>>,
}

impl MemoryStore {
    fn held(&self) -> parking_lot::MutexGuard<'_, BTreeMap<String, Vec<OwnedFd>>> {
        self.held.lock()
    }

    /// The names under which descriptors are stored, sorted.
    pub fn names(&self) -> Vec<String> {
        self.held().keys().cloned().collect()
    }
}

impl DescriptorStore for MemoryStore {
    fn hold(&self, name: &str, descriptors: Vec<OwnedFd>) {
        self.held().insert(name.to_owned(), descriptors);
    }

    fn take(&self, name: &str) -> Option<Vec<OwnedFd>> {
        self.held().remove(name)
    }

    fn drop_held(&self, name: &str) {
        self.held().remove(name);
    }
}
