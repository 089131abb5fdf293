//! The conditions that a node must meet to get a task: Docker Swarm's filters, in Swarm's order.

use skep_model::{Availability, NodeState, PortConfig, ServiceId};
use skep_store::View;

use super::node_set::NodeInfo;
use super::refusal::{MissingResource, Refusal};
use super::requirements::Requirements;
use crate::tasks::slots::takes_tasks;

/// A node that is being considered for a task.
#[derive(Debug)]
pub(super) struct Candidate<'c, 'v> {
    pub(super) view: &'c View,
    pub(super) info: &'c mut NodeInfo<'v>,
    pub(super) requirements: &'c Requirements,
    /// Number of the service's tasks that use the node.
    pub(super) active: u32,
}

type Filter = fn(&mut Candidate<'_, '_>) -> Option<Refusal>;

/// All filters. The first refusal counts. Volumes are not a filter: they decide between nodes (see
/// `volumes.rs`).
const ALL: [Filter; 8] =
    [ready, reachable, resources, driver, constraints, platform, host_port, replicas_max];
/// Filters that depend only on the node and the spec. If they refuse a node, they do so for every task of the
/// spec.
const LASTING: [Filter; 5] = [ready, reachable, driver, constraints, platform];
/// Filters that depend on what other tasks use.
const PASSING: [Filter; 3] = [resources, host_port, replicas_max];

impl Candidate<'_, '_> {
    /// The first reason against the node; none if it is suitable.
    pub(super) fn refusal(&mut self) -> Option<Refusal> {
        ALL.iter().find_map(|filter| filter(self))
    }

    /// Whether nothing but its availability speaks against the node.
    pub(super) fn would_fit_if_active(&mut self) -> bool {
        let node = self.info.node;
        let [_ready, others @ ..] = ALL;
        node.status.state == NodeState::Ready
            && node.description.can_write()
            && others.iter().all(|filter| filter(self).is_none())
    }

    /// Whether the node is suitable apart from what other tasks use.
    pub(super) fn may_fit(&mut self) -> bool {
        LASTING.iter().all(|filter| filter(self).is_none())
    }

    /// Whether a node for which [`Self::may_fit`] is true has room for one more task.
    pub(super) fn has_room(&mut self) -> bool {
        PASSING.iter().all(|filter| filter(self).is_none())
    }
}

fn ready(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    let node = candidate.info.node;
    let state = node.status.state;
    (!takes_tasks(node)).then(|| match node.spec.availability {
        Availability::Active if node.status.shutting_down => Refusal::NotReady(NodeState::Down),
        Availability::Active if state == NodeState::Ready && node.description.disk_full => Refusal::DiskFull,
        Availability::Active if state == NodeState::Ready => Refusal::DiskFault,
        Availability::Active => Refusal::NotReady(state),
        Availability::Pause => Refusal::Paused,
        Availability::Drain => Refusal::Drained,
    })
}

fn reachable(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    (candidate.requirements.is_reached && candidate.info.node.status.unreachable)
        .then_some(Refusal::Unreachable)
}

fn resources(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    let reserved = &candidate.requirements.reserved;
    if reserved.nano_cpus > 0 || reserved.memory_bytes > 0 {
        let free = candidate.info.free(candidate.view);
        if reserved.nano_cpus > free.nano_cpus {
            return Some(Refusal::Resources(MissingResource::Cpus {
                asked: reserved.nano_cpus,
                free: free.nano_cpus,
            }));
        }
        let asked = reserved.memory_bytes;
        let free = free.memory_bytes;
        if asked > free {
            return Some(Refusal::Resources(MissingResource::Memory { asked, free }));
        }
    }
    reserved.generic.iter().find_map(|asked| {
        let free = candidate.info.stock(candidate.view).free(&asked.kind);
        let lack = || MissingResource::Generic { kind: asked.kind.clone(), asked: asked.count, free };
        (asked.count > free).then(|| Refusal::Resources(lack()))
    })
}

fn driver(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    candidate.requirements.missing_driver.clone().map(Refusal::Driver)
}

fn constraints(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    let node = candidate.info.node;
    let fits = &candidate.requirements.fits;
    let unmet = || fits.first_unmet(node).map(ToString::to_string).unwrap_or_default();
    (!fits.constraints(node)).then(|| Refusal::Constraint(unmet()))
}

fn platform(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    let node = candidate.info.node;
    let fits = &candidate.requirements.fits;
    (!fits.platform(node)).then(|| Refusal::Platform {
        has: format!("{}/{}", node.description.os, node.description.architecture),
        asked: fits.platform_words(),
    })
}

fn host_port(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    // Compute free resources only if the spec has host-mode ports.
    let asked = &candidate.requirements.ports;
    if asked.is_empty() {
        return None;
    }
    let taken = &candidate.info.free(candidate.view).ports;
    let clash = |port: &PortConfig| taken.iter().find(|(other, _)| other.clashes(port)).map(|held| held.1);
    let found = asked.iter().find_map(|port| Some((*port, clash(port)?)));
    found.map(|(port, by)| Refusal::HostPort { port, by: name(candidate.view, by) })
}

fn replicas_max(candidate: &mut Candidate<'_, '_>) -> Option<Refusal> {
    let max = candidate.requirements.replicas_max;
    (max > 0 && u64::from(candidate.active) >= max).then_some(Refusal::ReplicasMax(candidate.active))
}

fn name(view: &View, service: ServiceId) -> String {
    view.service(service).map_or_else(|| service.to_string(), |service| service.spec.name.clone())
}
