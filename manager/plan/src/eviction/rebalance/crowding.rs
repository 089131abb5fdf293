//! Spreads replicas again after an outage or a drain has left them all on one node.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Change, MountKind, MountRole, Node, NodeId, Service, ServiceMode, Timestamp};
use skep_store::View;

use super::moves::{Move, moves_to};
use crate::placement::node_matcher::NodeMatcher;
use crate::rounds::reconciler::Plan;
use crate::tasks::slots::takes_tasks;

/// How long the other node must have been ready, and the tasks running. A host that comes and goes gets none.
const STEADY: Duration = Duration::from_secs(60);
/// The longest pause after a move that has failed.
const RETRY_LONGEST: Duration = Duration::from_secs(600);
/// After this time, maintenance should be over, and a service that spreads by itself should have done so.
const ALERT_AFTER: Duration = Duration::from_secs(900);

/// The state of a service whose replicas all run on one of several nodes.
#[derive(Clone, Copy, Debug)]
pub struct Crowding {
    pub node: NodeId,
    /// When the last of them was created. A node that has joined since has never had one.
    since: Timestamp,
}

impl Crowding {
    pub fn of(view: &View, service: &Service) -> Option<Self> {
        let ServiceMode::Replicated { replicas: replicas @ 2.. } = service.spec.mode else { return None };
        if view.node_count() < 2 || u64::from(view.task_counts(service.id).running) < replicas {
            return None;
        }
        let mut nodes = view.service_on_nodes(service.id);
        let (Some((node, _)), None) = (nodes.next(), nodes.next()) else { return None };
        Some(Self { node, since: view.wanted_tasks(service.id).map(|task| task.meta.created_at).max()? })
    }

    /// Whether the replicas could have been spread again for some time.
    pub fn needs_operator(self, view: &View, service: &Arc<Service>, now: Timestamp) -> bool {
        self.avoidable_since(view, service).is_some_and(|since| now.since(since) >= ALERT_AFTER)
            && !self.moves(view, service, now).is_empty()
    }

    fn may_receive(self, node: &Node) -> bool {
        node.id != self.node && node.meta.created_at < self.since && takes_tasks(node)
    }

    /// Since when another node could take a replica.
    fn avoidable_since(self, view: &View, service: &Service) -> Option<Timestamp> {
        let matcher = NodeMatcher::new(&service.spec.task.placement);
        let others = view.nodes().filter(|node| self.may_receive(node) && matcher.node(node));
        others.map(|node| node.status.since.max(self.since)).min()
    }

    fn moves(self, view: &View, service: &Arc<Service>, now: Timestamp) -> Vec<Move> {
        let is_steady = |node: &Arc<Node>| self.may_receive(node) && now.since(node.status.since) >= STEADY;
        moves_to(view, service, now, |id| view.node(id).is_some_and(is_steady))
    }
}

/// Fills the `rebalance` list of the service if it spreads by itself, and that is due. Returns whether it has.
pub(super) fn spread(view: &View, now: Timestamp, service: &Arc<Service>, plan: &mut Plan) -> bool {
    if !spreads_by_itself(service) {
        return false;
    }
    let Some(crowding) = Crowding::of(view, service) else { return false };
    let Some(since) = crowding.avoidable_since(view, service) else { return false };
    // A move that has failed leaves no task behind, but it has changed the service. The pauses grow with the time that has gone by.
    let last_attempt = service.meta.updated_at.max(since);
    if !plan.has_passed(last_attempt, last_attempt.since(since).clamp(STEADY, RETRY_LONGEST), now) {
        return false;
    }
    let rebalance =
        Vec::from_iter(crowding.moves(view, service, now).into_iter().map(|planned| planned.task));
    if rebalance.is_empty() {
        return false;
    }
    plan.group([Change::Update(Service { rebalance, ..Service::clone(service) }.into())]);
    true
}

/// Swarm moves no task unasked, and a task that may write to its node's disk would leave that behind.
fn spreads_by_itself(service: &Service) -> bool {
    let spec = &service.spec;
    let mut writable = spec.task.container.mounts.iter().filter(|mount| !mount.read_only);
    spec.conventions().spreads_again
        && writable.all(|mount| match &mount.kind {
            MountKind::Tmpfs { .. } => true,
            MountKind::Volume(volume) => !volume.options.is_empty() && !volume.is_directory(),
            MountKind::Bind { .. } => spec.role_of(mount) == MountRole::Configuration,
        })
}
