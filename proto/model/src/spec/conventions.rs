//! The points in which Compose and Swarm run a service differently. docs/compose.md lists them for users.

use crate::{RestartCondition, ServiceMode, ServiceSpec};

/// With the value `true`, a service has all of Compose's [`Conventions`]. `skep up` sets it on new services.
pub const COMPOSE_LABEL: &str = "skep.compose";

/// Marks a service whose file has no restart policy. It is restarted after a failure, unless that has left a new volume half filled:
/// images such as PostgreSQL's would skip the rest of their first import.
pub const DEFAULT_RESTART_LABEL: &str = "skep.default-restart";

/// Marks a service without routes that is `start-first` although its file does not say so. Managers stop its old task first after
/// all wherever they find that the two would compete.
pub const DEFAULT_ORDER_LABEL: &str = "skep.default-order";

/// The defaults are Swarm's. Whoever depends on a difference asks for that one, and never for the command that read the file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Conventions {
    /// Its containers have Compose's host names, DNS names and labels.
    pub container_names: bool,
    /// A single replica can have a static address.
    pub static_addresses: bool,
    /// A task that has never been healthy goes on starting. Without a restart policy, one that turns unhealthy goes on too.
    pub waits_for_health: bool,
    /// While no task is healthy, connections go to those that are starting.
    pub reaches_starting_tasks: bool,
    /// Replicas that an outage has put on one node spread again by themselves.
    pub spreads_again: bool,
    /// A restart of the same release on the same node keeps the files outside its mounts.
    pub keeps_container_files: bool,
    /// A deployment starts it again if it is down and would stay so.
    pub starts_when_deployed: bool,
    /// Its replicas run where their volume is, so that they have the same files under one name.
    pub expects_shared_volumes: bool,
}

impl Conventions {
    pub const COMPOSE: Self = Self {
        container_names: true,
        static_addresses: true,
        waits_for_health: true,
        reaches_starting_tasks: true,
        spreads_again: true,
        keeps_container_files: true,
        starts_when_deployed: true,
        expects_shared_volumes: true,
    };
}

impl ServiceSpec {
    /// See [`DEFAULT_RESTART_LABEL`].
    pub fn has_default_restart(&self) -> bool {
        self.labels.contains_key(DEFAULT_RESTART_LABEL)
            && self.task.restart.condition == RestartCondition::OnFailure
    }

    /// See [`DEFAULT_ORDER_LABEL`].
    pub fn has_default_order(&self) -> bool {
        self.labels.contains_key(DEFAULT_ORDER_LABEL)
    }

    /// What [`COMPOSE_LABEL`] sets. Compose has neither jobs nor global services.
    pub fn conventions(&self) -> Conventions {
        match (self.mode, self.labels.get(COMPOSE_LABEL).map(String::as_str)) {
            (ServiceMode::Replicated { .. }, Some("true")) => Conventions::COMPOSE,
            _ => Conventions::default(),
        }
    }
}
