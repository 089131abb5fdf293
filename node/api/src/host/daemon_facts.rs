//! What the daemon knows of itself and its machine.

use skep_model::{HostFacts, Timestamp};

/// Properties of the machine and the daemon, for `/info` and `/version`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DaemonFacts {
    /// The daemon's id. It belongs to the data directory and never changes.
    pub id: String,
    /// The machine.
    pub host: HostFacts,
    /// The data directory.
    pub data_root: String,
    /// The daemon's labels, `key=value`.
    pub labels: Vec<String>,
    /// Whether debug messages are logged.
    pub debug: bool,
    /// The current time of the daemon's clock.
    pub now: Timestamp,
}
