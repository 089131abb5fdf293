//! The history of a stack, and rollbacks. Docker's API does not have this.

use serde::{Deserialize, Serialize};

use crate::{PlanStep, rfc3339};

/// An entry of `GET /stacks/{name}/history`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HistoryEntry {
    pub revision: u64,
    pub created_at: String,
    /// `deploy`, `rollback`, `automatic rollback`, `service update` or `service rollback`.
    pub cause: String,
    /// The revision that a rollback returned to; otherwise 0.
    pub restores: u64,
    pub message: String,
    /// Who made it; empty if the swarm did, or if that is not known.
    pub user: String,
    /// `in progress`, `succeeded`, `failed`, `rolled back` or `superseded`.
    pub outcome: String,
    /// Why it failed.
    pub error: String,
    /// Empty while it is in progress.
    pub ended_at: String,
    /// Number of its services.
    pub services: u64,
    /// What it changed; only with `?changes=1`, and if the revision before it is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<PlanStep>>,
}

/// The answer to `GET /stacks/{name}/diff`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackDiff {
    pub from: u64,
    /// None for what runs now.
    pub to: Option<u64>,
    pub steps: Vec<PlanStep>,
}

/// The body of `POST /stacks/{name}/rollback`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackRollback {
    /// The revision to return to; with none, the last one that worked.
    pub revision: Option<u64>,
    /// For the history.
    pub message: String,
    /// The request is refused unless the stack is at this revision.
    pub if_revision: Option<u64>,
    /// True to change nothing, and only answer what would happen.
    pub dry_run: bool,
    /// Also undo the restrictions of routes and ports that later releases have added.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lift_restrictions: bool,
    /// Also bring back the contents of secrets that were rotated since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub restore_secrets: bool,
    /// The services that stay as they are.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
}

/// The answer to it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackRolledBack {
    /// The revision before the rollback.
    pub base_revision: u64,
    /// The new revision; the same if nothing has to change.
    pub revision: u64,
    /// The revision that it returns to.
    pub restores: u64,
    pub steps: Vec<PlanStep>,
    pub warnings: Vec<String>,
    /// Whether the revision is new, and its outcome in the history says how the change ends.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub recorded: bool,
    /// The steps show them too.
    pub findings: Vec<crate::ChangeFinding>,
}

/// The answer to pausing or resuming updates.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct UpdatesChanged {
    /// The names of their services.
    pub services: Vec<String>,
}

impl From<&skep_model::StackRevision> for HistoryEntry {
    fn from(record: &skep_model::StackRevision) -> Self {
        Self {
            revision: record.revision,
            created_at: rfc3339(record.at),
            cause: record.cause.to_string(),
            restores: record.restores,
            message: record.message.clone(),
            user: record.user.clone(),
            outcome: record.outcome.to_string(),
            error: record.error.to_string(),
            ended_at: crate::known_time(record.ended_at),
            services: record.services.len() as u64,
            steps: None,
        }
    }
}
