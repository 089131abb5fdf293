//! Invariant: a manager never forgets a vote. Otherwise it could vote twice in one term.

use std::collections::BTreeMap;

use crate::managers::Running;

/// The term of each member's last stored vote, by epoch and Raft id.
#[derive(Debug, Default)]
pub(super) struct Votes(BTreeMap<(u64, u64), u64>);

impl Votes {
    pub(super) fn check(&mut self, manager: &Running) -> Result<(), String> {
        let term = manager.core.raft().voted_term();
        match self.0.insert((manager.epoch, manager.raft_id), term) {
            Some(before) if before > term => {
                Err(format!("{} forgot its vote of term {before}, and is back at {term}", manager.site))
            }
            _ => Ok(()),
        }
    }
}
