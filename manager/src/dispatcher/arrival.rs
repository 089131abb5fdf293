//! What a node sends when it connects to the leader.

use skep_model::{NodeDescription, TaskId, Timestamp};

/// The data with which a node opens a session.
#[derive(Clone, Debug, Default)]
pub struct Arrival {
    /// The address from which it connects.
    pub address: String,
    /// The node's description.
    pub description: NodeDescription,
    /// The node's current time.
    pub clock: Timestamp,
    /// Whether the node is about to stop.
    pub leaving: bool,
    /// The tasks that it has kept running since an earlier session.
    pub running_tasks: Vec<TaskId>,
}
