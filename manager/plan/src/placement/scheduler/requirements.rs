//! The requirements of a spec on the node of its tasks.

use skep_model::{LOG_DRIVERS, MountKind, NodeProperty, PortConfig, Reservations, ServiceId, ServiceSpec};

use crate::placement::node_matcher::NodeMatcher;
use crate::tasks::slots::accepts_connections;

/// Maximum number of nested spread preferences that are used. Deeper ones would make no visible difference.
const SPREAD_LEVELS_MAX: usize = 16;
/// The volume driver that Skep supports.
const VOLUME_DRIVER: &str = "local";

/// The requirements of a spec, computed once for all its tasks.
#[derive(Clone, Debug)]
pub(crate) struct Requirements {
    pub(crate) reserved: Reservations,
    /// Its host-mode ports, except those that the node chooses.
    pub(crate) ports: Vec<PortConfig>,
    pub(crate) fits: NodeMatcher,
    /// A driver that is required but not supported by any node, for messages.
    pub(crate) missing_driver: Option<String>,
    /// Maximum number of active tasks of the service per node; 0 means unlimited.
    pub(crate) replicas_max: u64,
    /// The labels over whose values tasks are spread, outermost first.
    pub(crate) spread: Vec<NodeProperty>,
    /// The named volumes whose data exists only on one node, as a slot that no service has would name them.
    pub(crate) volumes: Vec<String>,
    /// Whether others connect to its tasks, over a network or a published port.
    pub(crate) is_reached: bool,
}

impl Requirements {
    pub(crate) fn of(service: ServiceId, spec: &ServiceSpec) -> Self {
        let placement = &spec.task.placement;
        let labels = placement.spread.iter().map(|key| NodeProperty::of(key));
        let labels =
            labels.filter(|key| matches!(key, NodeProperty::NodeLabel(_) | NodeProperty::EngineLabel(_)));
        Self {
            reserved: spec.task.resources.reservations.clone(),
            ports: fixed_ports(spec).copied().collect(),
            fits: NodeMatcher::new(placement),
            missing_driver: missing_driver(spec),
            replicas_max: placement.max_replicas_per_node,
            spread: labels.take(SPREAD_LEVELS_MAX).collect(),
            volumes: spec.binding_volumes(service, u32::MAX),
            is_reached: accepts_connections(spec),
        }
    }

    /// Whether a task must return to the node on which it ran before.
    pub(crate) fn holds_to_nodes(&self) -> bool {
        !self.volumes.is_empty()
    }

    /// Whether a task uses up resources or ports that other tasks might need.
    pub(crate) fn takes(&self) -> bool {
        self.reserved != Reservations::default() || !self.ports.is_empty()
    }
}

/// The host-mode ports with a fixed number, which only one task per node can use.
pub(crate) fn fixed_ports(spec: &ServiceSpec) -> impl Iterator<Item = &PortConfig> {
    spec.endpoint.host_ports().filter(|port| port.published != 0)
}

fn missing_driver(spec: &ServiceSpec) -> Option<String> {
    let volumes = spec.task.container.mounts.iter().filter_map(|mount| match &mount.kind {
        MountKind::Volume(volume) => Some(&volume.driver),
        MountKind::Bind { .. } | MountKind::Tmpfs { .. } => None,
    });
    let volume = volumes.into_iter().find(|driver| !driver.is_empty() && *driver != VOLUME_DRIVER);
    let log = spec.task.log_driver.as_ref().map(|driver| driver.name.as_str());
    let log = log.filter(|driver| !driver.is_empty() && !LOG_DRIVERS.contains(driver));
    let log = log.map(|driver| format!("log driver {driver} (there are {})", LOG_DRIVERS.join(", ")));
    volume.map(|driver| format!("volume driver {driver} (there is {VOLUME_DRIVER})")).or(log)
}
