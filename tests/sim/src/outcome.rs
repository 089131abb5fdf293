//! The result of a run.

use std::time::Duration;

use crate::operator::{CommandList, Overlaps};

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// The hash over all lines of the log. Runs with the same hash were the same.
    pub(crate) hash: u64,
    /// The number of lines in the log.
    pub(crate) events: u64,
    /// The simulated duration of the run.
    pub(crate) simulated: Duration,
    /// The number of acknowledged writes of clients.
    pub(crate) acknowledged: u64,
    /// The number of histories checked for linearizability, and of the operations in them.
    pub(crate) histories: (u64, u64),
    /// The first violated invariant, if any.
    pub(crate) violation: Option<String>,
    /// What the random operator did.
    pub(crate) commands: CommandList,
    pub(crate) overlaps: Overlaps,
    /// The log, or its last lines.
    pub(crate) lines: Vec<String>,
}
