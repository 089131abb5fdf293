//! Decides which tasks differ from what their service currently specifies.

use std::collections::BTreeMap;

use skep_model::{OneTimeRun, Protocol, Route, Service, ServiceSpec, Task, TaskSpec, TaskState};
use skep_store::View;

use crate::placement::node_matcher::NodeMatcher;

/// How an older spec differs from the current one, as far as a task is concerned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Difference {
    /// No difference for a task, for example only in the number of replicas or in the service's labels.
    Nothing,
    /// Clients are sent to other ports, or a route has lost its check. A task that has not become ready may be waiting for the wrong ones.
    Ports,
    /// Only the placement differs. Tasks can stay on nodes that still fit.
    Placement,
    /// A secret of a migration or seed was rotated. That is no reason to run it again.
    Rotation,
    /// The task itself differs.
    Task,
}

/// Compares tasks with their service's current spec. Each spec version is compared only once.
#[derive(Debug)]
pub struct Staleness<'a> {
    view: &'a View,
    service: &'a Service,
    fits: NodeMatcher,
    /// The differences of the spec versions that wanted tasks use.
    versions: BTreeMap<u64, Difference>,
}

impl<'a> Staleness<'a> {
    /// Compares the specs of the service's wanted tasks with the current one.
    pub fn new(view: &'a View, service: &'a Service) -> Self {
        let fits = NodeMatcher::new(&service.spec.task.placement);
        let versions = view.wanted_versions(service.id).map(|(version, _)| version);
        let versions = versions.map(|version| (version, difference(view, service, version))).collect();
        Self { view, service, fits, versions }
    }

    /// Whether the task must be replaced to match the current spec.
    pub fn is_stale(&self, task: &Task) -> bool {
        let known = self.versions.get(&task.spec_version).copied();
        match known.unwrap_or_else(|| difference(self.view, self.service, task.spec_version)) {
            Difference::Nothing => false,
            Difference::Ports => {
                !crate::placement::scheduler::has_run(task) && task.status.state != TaskState::Complete
            }
            Difference::Placement => !task.is_assigned() || task.node.is_none_or(|node| !self.suits(node)),
            Difference::Rotation => !task.is_assigned(),
            Difference::Task => true,
        }
    }

    fn suits(&self, node: skep_model::NodeId) -> bool {
        self.view.node(node).is_some_and(|node| self.fits.node(node))
    }
}

/// Whether any wanted task of the service might be stale. This looks at specs and nodes, not at each task.
pub(crate) fn may_have_stale_tasks(view: &View, service: &Service) -> bool {
    let mut has_other_placement = false;
    for (version, _) in view.wanted_versions(service.id) {
        match difference(view, service, version) {
            Difference::Ports if has_unready(view, service, version) => return true,
            Difference::Rotation
                if view
                    .wanted_tasks(service.id)
                    .any(|task| task.spec_version == version && !task.is_assigned()) =>
            {
                return true;
            }
            Difference::Nothing | Difference::Ports | Difference::Rotation => {}
            Difference::Placement => has_other_placement = true,
            Difference::Task => return true,
        }
    }
    let misplaced = || {
        let staleness = Staleness::new(view, service);
        view.service_on_nodes(service.id).any(|(node, _)| !staleness.suits(node))
    };
    has_other_placement && (view.task_counts(service.id).unplaced > 0 || misplaced())
}

fn has_unready(view: &View, service: &Service, version: u64) -> bool {
    let counts = view.task_counts(service.id);
    counts.running < counts.wanted
        && view
            .wanted_tasks(service.id)
            .any(|task| task.spec_version == version && task.status.state < TaskState::Running)
}

fn difference(view: &View, service: &Service, version: u64) -> Difference {
    if version == service.spec_version || service.is_finished() {
        return Difference::Nothing;
    }
    let wanted = &service.releases.wanted;
    if wanted.run == OneTimeRun::Begun && version >= wanted.number {
        return Difference::Rotation;
    }
    let Some(old) = view.release(service.id, version) else { return Difference::Task };
    // Earlier versions of Skep changed a route's port under running tasks, which have proven it since.
    let is_route_untried = has_untried_route(&old.spec, &service.spec)
        && view
            .release(service.id, service.proven)
            .is_some_and(|proven| has_untried_route(&proven.spec, &service.spec));
    if is_route_untried || crate::volumes::shows_undone_edit(view, service, version) {
        Difference::Task
    } else {
        compare(&old.spec, &service.spec)
    }
}

/// Whether a task of one spec would do for the other, apart from its node.
pub(crate) fn is_interchangeable(one: &ServiceSpec, other: &ServiceSpec) -> bool {
    compare(one, other) != Difference::Task && !has_untried_route(one, other)
}

fn compare(old: &ServiceSpec, new: &ServiceSpec) -> Difference {
    let TaskSpec {
        container,
        resources,
        restart,
        networks,
        network_mode,
        network_of,
        placement,
        log_driver,
        force_update,
    } = &old.task;
    let same = *container == new.task.container
        && *resources == new.task.resources
        && *restart == new.task.restart
        && *networks == new.task.networks
        && *network_mode == new.task.network_mode
        && *network_of == new.task.network_of
        && *log_driver == new.task.log_driver
        && *force_update == new.task.force_update
        // A task gets its address on the ingress network only when it is created, and its port is found when it starts.
        && old.uses_ingress() == new.uses_ingress()
        && old.needs_http_port() == new.needs_http_port()
        // A container has a lease from its start, or never.
        && old.is_leased() == new.is_leased()
        && old.static_addresses().eq(new.static_addresses())
        && old.endpoint.host_ports().eq(new.endpoint.host_ports());
    let has_same_ports = old.routed_ports().eq(new.routed_ports())
        && old.target_ports(Protocol::Tcp).eq(new.target_ports(Protocol::Tcp))
        && checks(old).eq(checks(new));
    if !same {
        Difference::Task
    } else if *placement != new.task.placement {
        Difference::Placement
    } else if !has_same_ports {
        Difference::Ports
    } else {
        Difference::Nothing
    }
}

/// Only a task that starts is checked for a server on its ports. So new tasks have to prove such a port, while the old ones keep theirs.
/// The same goes for a route's `check`.
fn has_untried_route(old: &ServiceSpec, new: &ServiceSpec) -> bool {
    let is_untried = |route: &&Route| {
        route.forwards() && route.port != 0 && old.routed_ports().all(|port| port != route.port)
    };
    let mut moved = new.routes.iter().filter(is_untried);
    moved.any(|route| old.routes.iter().any(|before| before.forwards() && before.has_same_name(route)))
        || checks(new).any(|path| checks(old).all(|tried| tried != path))
}

fn checks(spec: &ServiceSpec) -> impl Iterator<Item = &String> {
    spec.routes.iter().map(|route| &route.check).filter(|path| !path.is_empty())
}
