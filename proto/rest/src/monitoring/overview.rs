//! The swarm in short, as a stream of changes. Docker's API does not have this.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::NodeUsage;

/// A line of `GET /overview`. The first one has everything, later ones what has changed. Keys are ids, and none
/// stands for what is gone.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Overview {
    /// A name for the swarm: the hostname of its oldest manager. Empty if it has not changed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    pub nodes: BTreeMap<String, Option<NodeOverview>>,
    pub services: BTreeMap<String, Option<ServiceOverview>>,
    /// Tasks, without those that have ended and were replaced.
    pub tasks: BTreeMap<String, Option<TaskOverview>>,
    /// What nodes use now.
    pub usage: BTreeMap<String, Option<NodeUsage>>,
    /// Routes, by their URLs. Like the usage, they are sent only on request.
    pub routes: BTreeMap<String, Option<crate::RouteStatus>>,
    /// The findings from which alerts are made, by their keys. They are sent with the usage, and only to those who may run `doctor`.
    pub findings: BTreeMap<String, Option<crate::Finding>>,
}

/// A node in short.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeOverview {
    /// Its hostname.
    pub name: String,
    /// `leader`, `manager` or `worker`.
    pub role: String,
    /// `ready`, `down`, `disconnected` or `unknown`.
    pub state: String,
    /// What is wrong with it; empty if nothing is.
    pub problem: String,
    /// `active`, `pause` or `drain`.
    pub availability: String,
    pub address: String,
    pub cpus: u64,
    /// Its memory in bytes.
    pub memory: u64,
    /// Its version of Skep.
    pub version: String,
    pub labels: BTreeMap<String, String>,
}

/// A service in short.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceOverview {
    pub name: String,
    /// Its stack; empty if it has none.
    pub stack: String,
    pub image: String,
    /// `replicated`, `global`, `replicated-job` or `global-job`.
    pub mode: String,
    /// Tasks that run; of a job, those that are complete.
    pub running: u64,
    /// How many of them there should be.
    pub desired: u64,
    /// `ok`, `waiting`, `failing`, `updating`, `paused` or `rolled back`.
    pub state: String,
    /// The reason, in one sentence.
    pub reason: String,
    /// The same without the number of tasks that run.
    pub cause: String,
    /// Published ports, like `8080:80/tcp`.
    pub ports: Vec<String>,
    /// Running tasks that need no update.
    pub up_to_date: u64,
    /// Tasks that an update replaces at the same time; 0 for all.
    pub parallelism: u64,
    /// Whether an update starts a new task before it stops the old one.
    pub start_first: bool,
    /// What a rollback would change; empty if there is nothing to go back to.
    pub rollback: String,
    /// The version of its spec, from 1.
    pub release: u64,
    /// The sum of its tasks' restarts.
    pub restarts: u64,
    /// When a rollout that waits out its delay continues, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_batch_at: Option<u64>,
    /// The latest run, if it is a job.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job: Option<JobOverview>,
}

/// The latest run of a job.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JobOverview {
    /// `running`, `complete`, or else the state of the service.
    pub state: String,
    /// Its number, from 1; 0 before the first run of a schedule.
    pub run: u64,
    /// When it was requested, in seconds since 1970.
    pub started_at: u64,
    /// When its last task ended, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<u64>,
    /// As in a stack file.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub schedule: String,
    /// When the schedule starts the next run, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_at: Option<u64>,
}

/// A task in short.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskOverview {
    /// The id of its service.
    pub service: String,
    /// The id of its node; empty while it has none.
    pub node: String,
    /// Its slot; 0 in a global service.
    pub slot: u32,
    /// A task's state, or `stopping`, or `restarting` if it waits to replace one that has ended, or `unknown` if its
    /// node does not answer.
    pub state: String,
    /// Since when, in seconds since 1970.
    pub since: u64,
    /// What went wrong, or what it waits for.
    pub error: String,
    /// Whether an update has yet to replace it.
    pub outdated: bool,
    /// How often the restart policy has replaced a task of its slot in this release.
    pub restarts: u32,
}
