//! Records the sessions between managers and agents.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use skep_model::SessionId;

use crate::site::Site;

/// The newest session of each agent with each manager.
#[derive(Debug, Default)]
pub(crate) struct Sessions {
    count: AtomicU64,
    newest: Mutex<BTreeMap<(Site, usize), (u64, SessionId)>>,
}

impl Sessions {
    /// The number for the next session, in order of opening.
    pub(crate) fn number(&self) -> u64 {
        self.count.fetch_add(1, Ordering::Relaxed)
    }

    /// Records the id of a session.
    pub(crate) fn opened(&self, manager: Site, agent: usize, number: u64, id: SessionId) {
        let mut newest = self.newest.lock();
        let held = newest.entry((manager, agent)).or_insert((number, id));
        if held.0 < number {
            *held = (number, id);
        }
    }

    /// The agent's current session with a manager.
    pub(crate) fn present(&self, manager: Site, agent: usize) -> Option<SessionId> {
        let newest = self.newest.lock();
        newest.get(&(manager, agent)).map(|found| found.1)
    }
}
