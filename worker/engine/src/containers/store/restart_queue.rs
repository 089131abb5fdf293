//! The standalone containers that have ended and wait for their next start.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::containers::model::container::Container;

/// The containers that have ended and wait for their next start.
#[derive(Debug, Default)]
pub(crate) struct RestartQueue {
    /// Their ids.
    due: Mutex<BTreeSet<String>>,
    offered: Notify,
    /// Whether this daemon has looked for containers from before its start.
    pub(crate) begun: AtomicBool,
    /// Held by the task that starts them.
    pub(crate) taking: tokio::sync::Mutex<()>,
}

impl RestartQueue {
    /// Adds a container, if it is to be started again.
    pub(crate) fn offer(&self, container: &Container) {
        if container.waits_for_restart() {
            self.due.lock().insert(container.info.id.clone());
            self.offered.notify_one();
        }
    }

    /// Waits for a container, and takes it out.
    pub(crate) async fn next(&self) -> String {
        loop {
            let first = self.due.lock().pop_first();
            match first {
                Some(id) => return id,
                None => self.offered.notified().await,
            }
        }
    }
}
