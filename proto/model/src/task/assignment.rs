//! The messages about tasks between managers and agents: assignments and status reports.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use crate::{
    Content, GenericResource, Labels, NetworkId, NodeId, ServiceId, ServiceSpec, TaskData, TaskId, TaskState,
    TaskStatus,
};

/// Label with the node's id on a task's container and on its log lines (Docker's name).
pub const NODE_ID_LABEL: &str = "com.docker.swarm.node.id";
/// Label with the service's id, in the same places.
pub const SERVICE_ID_LABEL: &str = "com.docker.swarm.service.id";
/// Label with the task's id, in the same places.
pub const TASK_ID_LABEL: &str = "com.docker.swarm.task.id";

/// A task as sent to its node: everything the node needs to run it.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TaskAssignment {
    /// The task.
    pub id: TaskId,
    pub service: ServiceId,
    /// Slot number among the service's replicas, from 1; 0 for global services.
    pub slot: u32,
    /// The node that it is assigned to.
    pub node: NodeId,
    /// The desired state set by managers.
    pub desired: TaskState,
    /// The service's spec as it was when the task was made.
    pub spec: Arc<ServiceSpec>,
    /// Its address on each of its networks.
    pub networks: Vec<(NetworkId, Ipv4Addr)>,
    /// The task on the same node whose network namespace it shares.
    pub network_of: Option<TaskId>,
    /// True if one of the task's networks lets it reach outside.
    pub egress: bool,
    /// The generic resources reserved for it on its node.
    pub generic: Vec<GenericResource>,
    /// The login for the registry of its image: Docker's `AuthConfig` as JSON. The node keeps it in memory
    /// only.
    pub registry_login: Content,
    pub data: TaskData,
    pub expected_ports: ExpectedPorts,
    /// Whether it keeps starting, instead of failing, until its health check passes for the first time.
    pub waits_for_health: bool,
    /// Whether no other release could take its place, so that ending it for being slow would not help.
    pub has_no_fallback: bool,
    /// Set while its release is not proven: the node reports when the task has been running for this long.
    pub monitor: Option<Duration>,
    /// The quota of its stack.
    pub quota: Option<Box<crate::Quota>>,
}

/// Where a task has to listen before it counts as running, judging by the other tasks of its service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ExpectedPorts {
    /// Whether it fails if clients cannot reach it. Otherwise it may be a program that never listens.
    pub must_listen: bool,
    /// It needs all of these. Of its other ports, one is enough.
    pub required: Vec<u16>,
    /// The [`crate::ContainerStatus::open_ports`] of its predecessor.
    pub previous: Vec<u16>,
    /// The [`crate::ContainerStatus::http_port`] of its predecessor.
    pub previous_http: u16,
    /// The address on the ingress network of a task that serves the release which this one is to replace.
    pub old_version_at: Option<Ipv4Addr>,
    /// Whether it follows a task that was to replace that release too, and has never been ready.
    pub is_another_attempt: bool,
}

impl TaskAssignment {
    /// The container's name: `service.slot.task`, or `service.node.task` for a global service.
    pub fn container_name(&self) -> String {
        match self.slot {
            0 => format!("{}.{}.{}", self.spec.name, self.node, self.id),
            slot => format!("{}.{slot}.{}", self.spec.name, self.id),
        }
    }

    /// The container's labels: those from the spec, plus the ones that Docker puts on every task's container.
    pub fn container_labels(&self) -> Labels {
        let mut labels = self.spec.task.container.labels.clone();
        for (key, value) in [
            ("com.docker.swarm.task", String::new()),
            (TASK_ID_LABEL, self.id.to_string()),
            ("com.docker.swarm.task.name", self.container_name()),
            (NODE_ID_LABEL, self.node.to_string()),
            (SERVICE_ID_LABEL, self.service.to_string()),
            ("com.docker.swarm.service.name", self.spec.name.clone()),
        ] {
            labels.insert(key.to_owned(), value);
        }
        labels
    }
}

/// An agent's status report for one task.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TaskReport {
    pub task: TaskId,
    /// The status that the agent observed.
    pub status: TaskStatus,
}
