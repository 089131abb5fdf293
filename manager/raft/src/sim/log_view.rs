//! Lets the simulator compare the entries in the logs of different members.

use std::hash::{DefaultHasher, Hash, Hasher};

use openraft::EntryPayload;
use openraft::entry::RaftEntry;
use skep_log::SegmentedLog;

use crate::error::OpenError;
use crate::log_store;
use crate::node::RaftNode;
use crate::options::Options;
use crate::types::Entry;

/// An entry in the log of one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LoggedEntry {
    pub index: u64,
    /// The term of the leader that created it.
    pub term: u64,
    /// A hash of its content.
    pub digest: u64,
}

impl RaftNode {
    /// The last index in this member's log or snapshot. Metrics know it only once Raft's task has run, which
    /// takes a while on a starved CPU.
    #[must_use]
    pub fn held(&self) -> u64 {
        self.inner.witness().held()
    }

    /// The term of the last vote that this member's disk has confirmed; 0 if there is none.
    #[must_use]
    pub fn voted_term(&self) -> u64 {
        self.log_store().vote().map_or(0, |vote| vote.leader_id.term)
    }

    /// The entries from `first` on that were appended in this life and are still in memory, synced or not.
    #[must_use]
    pub fn logged(&self, first: u64) -> Vec<LoggedEntry> {
        self.log_store().recent(first).iter().map(view).collect()
    }
}

/// Term and index of the last entry in the log of these options, which must not be open anywhere. `None` when
/// the log has no entry.
///
/// # Errors
/// [`OpenError`] when the log cannot be read.
pub fn last_logged(options: &Options) -> Result<Option<(u64, u64)>, OpenError> {
    let log = SegmentedLog::open(options.disk.clone(), options.keys.clone(), options.log_limits())?.0;
    let last = log_store::read_last(&log)?;
    Ok(last.map(|last| (last.committed_leader_id().term, last.index())))
}

fn view(entry: &Entry) -> LoggedEntry {
    let mut hasher = DefaultHasher::new();
    match &entry.payload {
        EntryPayload::Blank => 0_u8.hash(&mut hasher),
        EntryPayload::Normal(command) => command.bytes().hash(&mut hasher),
        EntryPayload::Membership(membership) => format!("{membership:?}").hash(&mut hasher),
    }
    let term = entry.log_id.committed_leader_id().term;
    LoggedEntry { index: entry.index(), term, digest: hasher.finish() }
}
