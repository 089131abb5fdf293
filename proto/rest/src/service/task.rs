//! Answers about tasks.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use skep_model::{Reason, TaskErrorKind, TaskMessageKind};

use crate::spec::{PortConfig, TaskSpec};
use crate::{Version, rfc3339};

/// The answer to `GET /tasks/{id}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default, remote = "Self")]
pub struct Task {
    #[serde(rename = "ID")]
    pub id: String,
    pub version: Version,
    /// When it was created.
    pub created_at: String,
    /// When it last changed.
    pub updated_at: String,
    /// The spec that it runs.
    pub spec: TaskSpec,
    #[serde(rename = "ServiceID")]
    pub service_id: String,
    /// Its number among the replicas, from 1; 0 for a global service. It is sent as one of the next two.
    #[serde(skip)]
    pub slot: u32,
    /// The same, except that Docker counts the tasks of a replicated job from 0. Its client waits for that slot.
    #[serde(rename = "Slot")]
    pub docker_slot: u32,
    /// The number from 1, for the task of a replicated job. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job_slot: Option<u32>,
    /// The id of its node; empty if it has none yet.
    #[serde(rename = "NodeID", skip_serializing_if = "String::is_empty")]
    pub node_id: String,
    pub status: TaskStatus,
    /// The state that managers want.
    pub desired_state: String,
    /// For a job's task, the run to which it belongs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job_iteration: Option<Version>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub networks_attachments: Vec<TaskNetwork>,
}

/// A network that a task is connected to, and its address there.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskNetwork {
    pub network: TaskNetworkId,
    /// The task's address with the network's prefix length, like `10.0.1.5/24`. Service discoveries parse it
    /// in this form.
    pub addresses: Vec<String>,
}

/// Tells which network it is.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskNetworkId {
    #[serde(rename = "ID")]
    pub id: String,
    /// A part of the network's settings.
    pub spec: TaskNetworkSpec,
}

/// The settings of a task's network that are part of the task.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskNetworkSpec {
    pub name: String,
    /// Whether it is the network for published ports.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ingress: bool,
}

/// The status of a task.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskStatus {
    /// When it entered this state.
    pub timestamp: String,
    pub state: String,
    /// What it is doing.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// The stable code of the message. Docker does not have this field.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message_code: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub err: String,
    /// The same for the error.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub err_code: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub container_status: Option<ContainerStatus>,
    /// Host-mode ports published for this task alone: `{"Ports": [...]}`, or empty.
    pub port_status: Value,
    /// If contact to the task's node was lost while the task was alive: since when. Its real state is unknown
    /// then, and `state` is the last known one. Docker does not have this field.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub contact_lost_at: String,
}

/// A task's container.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerStatus {
    #[serde(rename = "ContainerID")]
    pub container_id: String,
    /// Its process id; 0 if it does not run.
    #[serde(rename = "PID")]
    pub pid: u32,
    pub exit_code: i32,
    /// The last lines of its output if it failed. Docker does not have this field.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub log_tail: Vec<String>,
}

impl From<(&skep_model::Task, Option<&skep_model::ServiceSpec>)> for Task {
    /// Converts everything except `job_iteration`, `networks_attachments` and `status.contact_lost_at`, which
    /// the caller must fill in.
    fn from((task, spec): (&skep_model::Task, Option<&skep_model::ServiceSpec>)) -> Self {
        Self {
            id: task.id.to_string(),
            version: Version { index: task.meta.version },
            created_at: rfc3339(task.meta.created_at),
            updated_at: rfc3339(task.meta.updated_at),
            spec: spec.map(|spec| TaskSpec::from(&spec.task)).unwrap_or_default(),
            service_id: task.service.to_string(),
            slot: task.slot,
            docker_slot: task.slot,
            job_slot: None,
            node_id: task.node.map(|node| node.to_string()).unwrap_or_default(),
            status: TaskStatus::from(&task.status),
            desired_state: task.desired.to_string(),
            job_iteration: None,
            networks_attachments: Vec::new(),
        }
    }
}

impl Task {
    /// Marks it as the task of a replicated job.
    pub fn count_from_zero(&mut self) {
        (self.docker_slot, self.job_slot) = (self.slot.saturating_sub(1), Some(self.slot));
    }
}

impl Serialize for Task {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Self::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for Task {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let task = Self::deserialize(deserializer)?;
        Ok(Self { slot: task.job_slot.unwrap_or(task.docker_slot), ..task })
    }
}

impl TaskStatus {
    /// The state, or `unknown` if contact to the node was lost.
    pub fn known_state(&self) -> &str {
        if self.contact_lost_at.is_empty() { &self.state } else { "unknown" }
    }

    pub fn message_kind(&self) -> TaskMessageKind {
        TaskMessageKind::from_code(&self.message_code).unwrap_or(TaskMessageKind::Other)
    }

    pub fn error_kind(&self) -> Option<TaskErrorKind> {
        (!self.err.is_empty()).then(|| error_kind(&self.err_code))
    }

    /// The host-mode ports published for this task alone.
    pub fn ports(&self) -> Vec<PortConfig> {
        let ports = self.port_status.get("Ports").cloned().unwrap_or_default();
        serde_json::from_value(ports).unwrap_or_default()
    }
}

/// A newer daemon may send a code that this version does not know.
pub(super) fn error_kind(code: &str) -> TaskErrorKind {
    TaskErrorKind::from_code(code).unwrap_or(TaskErrorKind::Other)
}

fn port_status(status: &skep_model::TaskStatus) -> Value {
    let ports = status.container.as_deref().map_or(&[][..], |container| &container.ports);
    let ports: Vec<_> = ports.iter().map(PortConfig::from).collect();
    if ports.is_empty() { json!({}) } else { json!({ "Ports": ports }) }
}

impl From<&skep_model::TaskStatus> for TaskStatus {
    fn from(status: &skep_model::TaskStatus) -> Self {
        Self {
            timestamp: rfc3339(status.at),
            state: status.state.to_string(),
            message: status.message.to_string(),
            message_code: status.message.code().into(),
            err: status.error_text().to_string(),
            err_code: status.error.as_ref().map_or("", |error| error.code()).into(),
            container_status: status.container.as_deref().map(|container| ContainerStatus {
                container_id: container.id.clone(),
                pid: container.pid.unwrap_or_default(),
                exit_code: container.exit_code.unwrap_or_default(),
                log_tail: container.log_tail.clone(),
            }),
            port_status: port_status(status),
            contact_lost_at: String::new(),
        }
    }
}
