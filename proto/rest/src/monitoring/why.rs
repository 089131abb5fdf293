//! Explanations of the state of tasks, services and stacks, which Docker's API does not have.

use serde::{Deserialize, Serialize};

/// The answer to `GET /why/{name}`: the state of a task, service or stack, and how it came about.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Why {
    /// `task`, `service` or `stack`.
    pub kind: String,
    /// Its id; empty for a stack that exists only through labels.
    #[serde(rename = "ID", skip_serializing_if = "String::is_empty")]
    pub id: String,
    /// Its name. For a task, this is the service's name with the slot or node.
    pub name: String,
    /// Its state in one word: a task's state, or `ok`, `updating`, `paused`, `failing`, `waiting` and
    /// similar.
    pub state: String,
    /// The reason, in one sentence.
    pub reason: String,
    /// What happened, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub chain: Vec<WhyLink>,
    /// If a task is waiting for a node, the scheduler's verdict on each node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<WhyNode>,
    /// The last lines of its output, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub log_tail: Vec<String>,
    /// What happens next, and what the user can do.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub next: String,
    /// The relevant parts: the services of a stack, or those tasks of a service that explain its state.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<Why>,
}

/// An event in the history.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct WhyLink {
    /// When it happened, RFC 3339.
    pub at: String,
    /// Who or what caused it: `user`, `orchestrator`, `allocator`, `scheduler`, `agent`, `node`.
    pub by: String,
    /// What happened.
    pub what: String,
}

/// The scheduler's verdict on one node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct WhyNode {
    /// The node's hostname.
    pub node: String,
    /// Whether the node is suitable.
    pub fits: bool,
    /// The reason, with numbers.
    pub verdict: String,
}
