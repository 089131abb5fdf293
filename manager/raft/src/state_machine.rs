//! The interface of the replicated state, which the owner implements.

use std::io::{self, Read, Write};

/// Writes a captured state. Called once, on a thread where blocking is fine.
pub type SnapshotWriter = Box<dyn FnOnce(&mut dyn Write) -> io::Result<()> + Send>;

/// A committed command.
#[derive(Clone, Copy, Debug)]
pub struct Committed<'a> {
    /// Its position in the log.
    pub index: u64,
    /// The term in which it was proposed.
    pub term: u64,
    /// The bytes that were proposed.
    pub command: &'a [u8],
}

/// The replicated state. One task calls the methods, one after the other. Only a [`SnapshotWriter`] may run
/// at the same time as later calls.
pub trait StateMachine: Send + Sync + 'static {
    /// Applies a committed command and returns the answer for its proposer. The result must be the same on
    /// every member: no clock, no randomness, no I/O. Between two starts it is called once per index, with
    /// rising indexes. After a restart it continues from the last snapshot.
    ///
    /// # Errors
    /// When the command cannot be decoded. The node then stops, because if it skipped the command, its state
    /// would differ from that of the other members.
    fn apply(&self, index: u64, term: u64, command: &[u8]) -> io::Result<Vec<u8>>;

    /// Applies several commands in order and returns an answer for each. A state may do this more cheaply than
    /// one by one, but with the same result.
    ///
    /// # Errors
    /// As [`Self::apply`].
    fn apply_all(&self, all: &[Committed<'_>]) -> io::Result<Vec<Vec<u8>>> {
        all.iter().map(|one| self.apply(one.index, one.term, one.command)).collect()
    }

    /// Captures the state as it is now. Must be cheap; the writer does the work later.
    fn snapshot(&self) -> SnapshotWriter;

    /// Replaces the state with the content of a snapshot. The reader ends where the writer ended.
    ///
    /// # Errors
    /// Errors of the reader, or invalid content. The node then stops.
    fn restore(&self, reader: &mut dyn Read) -> io::Result<()>;
}
