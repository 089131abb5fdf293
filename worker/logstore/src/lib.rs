//! Keeps the logs of a node's tasks after their containers are gone, and searches them.
//!
//! ```text
//! logs/SERVICE/name                          the service's name
//! logs/SERVICE/failures                      the first failure of each recent series
//! logs/SERVICE/TASK.SLOT.BEGIN.SERIAL.log    a segment: one file of a task's log, as the keeper wrote it
//! logs/SERVICE/TASK.SLOT.BEGIN.SERIAL.gz     the same, compressed
//! ```
//!
//! Nothing is copied. Each file that the keeper writes gets a second name here, a hard link. When rotation or the removal of
//! the container leaves only that name, the file is complete: it is compressed, and counts against the limits. A segment's
//! name follows from its content, and it loses a name only after it has the next one. So every step can be repeated after a
//! crash, and a reader finds each segment exactly once.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod budget;
mod failures;
mod matcher;
mod query;
mod search;
mod segment;
mod store;
mod task_reader;
mod upkeep;

#[cfg(test)]
mod store_test;

pub use failures::{FailureSeries, TaskFailure};
pub use query::{FoundLine, LogQuery, Pattern};
pub use search::{ListContainers, Progress, Search};
pub use store::{ContainerLog, KeptService, LogLimits, LogStore};
