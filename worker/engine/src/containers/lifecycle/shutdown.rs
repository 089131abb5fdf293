//! Whether this node is about to stop, and which containers are being stopped.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use skep_runtime::Latest;

use crate::containers::model::container::Container;

/// Whether this node is about to stop, and which containers are being stopped.
#[derive(Debug)]
pub(crate) struct HostShutdown {
    pub(crate) begun: Latest<bool>,
    ending: Mutex<BTreeSet<String>>,
}

impl Default for HostShutdown {
    fn default() -> Self {
        Self { begun: Latest::new(false), ending: Mutex::default() }
    }
}

impl HostShutdown {
    /// Notes that a container is being stopped, until the answer is dropped.
    pub(crate) fn note(&self, id: &str) -> StopGuard<'_> {
        self.ending.lock().insert(id.to_owned());
        StopGuard { leaving: self, id: id.to_owned() }
    }

    pub(crate) fn is_ending(&self, container: &Container) -> bool {
        self.ending.lock().contains(&container.info.id)
    }
}

/// A container that is being stopped.
#[derive(Debug)]
pub(crate) struct StopGuard<'a> {
    leaving: &'a HostShutdown,
    id: String,
}

impl Drop for StopGuard<'_> {
    fn drop(&mut self) {
        self.leaving.ending.lock().remove(&self.id);
    }
}
