//! The events of all nodes, worded for people. Docker's API does not have this.

use serde::{Deserialize, Serialize};

/// A line of `GET /overview/events`. Events are in no particular order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EventBatch {
    /// Events that no earlier line had.
    pub events: Vec<EventOverview>,
    /// Nodes whose own events cannot be read now, each with the reason.
    pub missing: Vec<String>,
}

/// One event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EventOverview {
    /// Milliseconds since 1970.
    pub at: u64,
    /// `info`, `warning` or `error`.
    pub severity: String,
    /// The kind of object: `task`, `service`, `node`, `container`, `volume` and so on.
    pub kind: String,
    /// The object's id.
    #[serde(rename = "ID")]
    pub id: String,
    /// The object's name.
    pub name: String,
    /// The name of the service that it concerns, if any.
    pub service: String,
    /// The hostname of the node that it happened on, if any.
    pub node: String,
    /// What happened, like `failed: non-zero exit (3)`.
    pub message: String,
}
