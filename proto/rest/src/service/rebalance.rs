//! The tasks that a rebalance moves.

use serde::{Deserialize, Serialize};

/// The answer to `POST /services/{id}/rebalance`: the tasks to be moved. Docker does not have this call.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Rebalanced {
    /// The moves in the order in which they are made.
    pub moves: Vec<TaskMove>,
}

/// A task to be moved.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskMove {
    #[serde(rename = "TaskID")]
    pub task_id: String,
    /// Slot number among the replicas.
    pub slot: u32,
    /// The hostname of its current node.
    pub from: String,
    /// The hostname of the node it should move to.
    pub to: String,
}
