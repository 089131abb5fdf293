//! Invariant: the logs of all managers match (Raft's log matching property).

use std::collections::BTreeMap;

use skep_raft::sim::LoggedEntry;

use crate::managers::Running;

/// Number of entries before the last one seen that are checked again, because they may have been replaced.
const LOOK_BACK: u64 = 40;

/// The digest of each entry and the term of the entry before it, by epoch, index and term.
#[derive(Debug, Default)]
pub(crate) struct Logs {
    by_place: BTreeMap<(u64, u64, u64), (u64, Option<u64>)>,
    last: BTreeMap<(u64, u64), LoggedEntry>,
}

impl Logs {
    /// Checks that two logs with an entry of the same index and term are the same up to it. It is enough that
    /// this entry and the term of the one before are the same: by induction all earlier entries are.
    pub(crate) fn check(&mut self, manager: &Running) -> Result<(), String> {
        let life = (manager.raft_id, manager.start);
        let last = self.last.get(&life);
        // A log changes only at its end.
        if last.is_some_and(|last| manager.core.raft().logged(last.index) == [*last]) {
            return Ok(());
        }
        let from = last.map_or(0, |last| last.index.saturating_sub(LOOK_BACK));
        let entries = manager.core.raft().logged(from);
        let mut before: Option<LoggedEntry> = None;
        for entry in &entries {
            let term_before = before.filter(|held| held.index + 1 == entry.index).map(|held| held.term);
            self.entry(manager, entry, term_before)?;
            before = Some(*entry);
        }
        if let Some(last) = before {
            self.last.insert(life, last);
        }
        Ok(())
    }

    fn entry(&mut self, manager: &Running, entry: &LoggedEntry, before: Option<u64>) -> Result<(), String> {
        let place = (manager.epoch, entry.index, entry.term);
        let known = self.by_place.entry(place).or_insert((entry.digest, before));
        let same_before = known.1.is_none() || before.is_none() || known.1 == before;
        if known.0 != entry.digest || !same_before {
            return Err(format!("the log of {} differs at index {} term {}", manager.site, place.1, place.2));
        }
        known.1 = known.1.or(before);
        Ok(())
    }
}
