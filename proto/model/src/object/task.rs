//! Tasks as managers store them.

use std::net::Ipv4Addr;

use super::Dismissal;
use crate::{
    GenericResource, Meta, NetworkId, NodeId, PortConfig, Redactable, ServiceId, TaskError, TaskId,
    TaskMessage, TaskState, Timestamp,
};

/// One run of a service's container. Kept small: a pending task must take well under a kilobyte.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Task {
    pub id: TaskId,
    pub meta: Meta,
    /// Its service, which may have been removed.
    pub service: ServiceId,
    /// The service's spec version that it runs (see `ServiceRelease`).
    pub spec_version: u64,
    /// Slot number among the replicas, from 1; 0 for a global service, where the node takes the place of the
    /// slot.
    pub slot: u32,
    /// The node it runs on, once the scheduler has chosen one.
    pub node: Option<NodeId>,
    /// The desired state; only managers write it.
    pub desired: TaskState,
    /// The current status. From `Assigned` on, only the node's agent writes it.
    pub status: TaskStatus,
    /// Its address on each of its networks, once allocated.
    pub networks: Box<[TaskNetwork]>,
    /// Earlier restarts in the same slot.
    pub restarts: Option<Box<RestartHistory>>,
    /// The generic resources reserved for it on its node.
    pub generic: Box<[GenericResource]>,
    /// The times at which it entered each state, oldest first. The store records them.
    pub timeline: Box<[(TaskState, Timestamp)]>,
    /// When and why managers decided to stop it; none while it is wanted.
    pub dismissed: Option<Box<Dismissal>>,
    /// The task whose network namespace it shares. The scheduler chooses it together with the node.
    pub network_of: Option<Box<TaskId>>,
}

/// A task's address on one network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TaskNetwork {
    pub network: NetworkId,
    /// The task's address on it.
    pub address: Ipv4Addr,
}

/// The current status of a task.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TaskStatus {
    pub state: TaskState,
    /// When it entered this state.
    pub at: Timestamp,
    pub message: TaskMessage,
    /// Why it waits or has failed.
    pub error: Option<Box<TaskError>>,
    /// Its container, once created.
    pub container: Option<Box<ContainerStatus>>,
}

/// A task's container.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ContainerStatus {
    /// The container's id, 64 hexadecimal digits.
    pub id: String,
    /// The process id of its main process on the node, while it runs.
    pub pid: Option<u32>,
    /// The exit code; 128 plus the signal number if a signal killed it.
    pub exit_code: Option<i32>,
    /// True if the kernel killed it because memory ran out.
    pub oom_killed: bool,
    /// The host-mode ports published for this container alone, including dynamically chosen ones.
    pub ports: Vec<PortConfig>,
    /// The last lines of its output if it failed, oldest first (`limits::LOG_TAIL_LINES`).
    pub log_tail: Vec<String>,
    /// True if it was killed because the machine restarted, or the process that supervises containers did.
    pub killed_with_host: bool,
    /// The port for routes that name none; 0 if there are no such routes, or nothing listens.
    pub http_port: u16,
    /// The routed and published TCP ports that it has opened to clients, in ascending order.
    pub open_ports: Vec<u16>,
    /// For how many milliseconds of its monotonic clock the node has seen it run. The node reports 0 when it begins to
    /// monitor the task, and reports again when [`crate::TaskAssignment::monitor`] has passed. None if it does not monitor.
    pub monitored_ms: Option<u64>,
    /// True once the node has seen it run for [`crate::UpdateConfig::handover_time`], if it monitors it for longer than that.
    pub may_take_over: bool,
    /// True while it is overdue and writes to its data, as for an import or a recovery.
    pub fills_new_data: bool,
}

/// The earlier restarts in a task's slot, as far as the restart policy needs them. They are stored so that a
/// new leader continues where the old one stopped.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RestartHistory {
    /// Number of restarts in this slot with this spec so far, including this task.
    pub attempts: u32,
    /// When the most recent restarts were decided, oldest first; only as many as the policy's limit needs.
    pub recent: Vec<Timestamp>,
    /// The task that this one replaces.
    pub replaces: Option<TaskId>,
    /// The task must not start before this time.
    pub not_before: Timestamp,
}

impl TaskStatus {
    /// Whether its program has failed while it first wrote its data. See [`crate::DEFAULT_RESTART_LABEL`].
    pub fn has_failed_first_import(&self) -> bool {
        self.state == TaskState::Failed
            && self.container.as_ref().is_some_and(|own| own.fills_new_data && !own.killed_with_host)
    }

    /// How often its node has restarted the container while no manager answered.
    pub fn local_restarts(&self) -> u32 {
        match self.message {
            TaskMessage::RestartedLocally { times } => times,
            _ => 0,
        }
    }

    /// The error for users; empty if there is none.
    pub fn error_text(&self) -> Redactable {
        self.error.as_deref().map(Redactable::of).unwrap_or_default()
    }
}

impl Task {
    /// How often its slot was restarted with this spec: by managers, and by its node while none answered.
    pub fn restart_count(&self) -> u32 {
        let by_managers = self.restarts.as_ref().map_or(0, |history| history.attempts);
        by_managers.saturating_add(self.status.local_restarts())
    }

    /// A task that is to run and has no node yet.
    pub fn new(id: TaskId, service: ServiceId, spec_version: u64, slot: u32) -> Self {
        Self {
            id,
            meta: Meta::default(),
            service,
            spec_version,
            slot,
            node: None,
            desired: TaskState::Running,
            status: TaskStatus::default(),
            networks: Box::default(),
            restarts: None,
            generic: Box::default(),
            timeline: Box::default(),
            dismissed: None,
            network_of: None,
        }
    }

    /// Whether managers want it to run, to get ready to run, or, for a job, to complete.
    pub fn is_wanted(&self) -> bool {
        self.desired <= TaskState::Complete
    }

    /// Whether the task was handed to its node, so that only the node knows whether anything of it still
    /// runs. Tasks of global services have a node from the start, but like all others they wait until the
    /// scheduler assigns them.
    pub fn is_assigned(&self) -> bool {
        self.node.is_some() && self.status.state >= TaskState::Assigned
    }

    /// Whether it ended because its machine restarted, which is not the program's fault.
    pub fn was_killed_with_host(&self) -> bool {
        self.status.container.as_deref().is_some_and(|container| container.killed_with_host)
    }

    /// Whether its node has turned it away for lack of a working disk.
    pub fn was_turned_away(&self) -> bool {
        self.status.state == TaskState::Rejected
            && matches!(self.status.error.as_deref(), Some(TaskError::NodeCannotWrite { .. }))
    }

    /// Whether its end says nothing about its program or its spec.
    pub fn is_blameless(&self) -> bool {
        self.was_killed_with_host() || self.was_turned_away()
    }

    /// Whether it has missed its deadline to become ready, and is left running.
    pub fn is_overdue(&self) -> bool {
        self.status.state == TaskState::Starting && self.status.message.kind().is_overdue()
    }

    /// Whether it is a job's task that has completed.
    pub fn is_done(&self) -> bool {
        self.desired == TaskState::Complete && self.status.state == TaskState::Complete
    }

    /// Its address on a network.
    pub fn address_on(&self, network: NetworkId) -> Option<Ipv4Addr> {
        self.networks.iter().find(|place| place.network == network).map(|place| place.address)
    }
}
