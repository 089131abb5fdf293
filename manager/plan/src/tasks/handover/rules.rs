//! The rules that all handovers share.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{
    Availability, Change, FailureAction, HealthTest, NodeState, ReleaseCause, Service, ServiceId,
    ServiceSpec, Task, TaskState, Timestamp, UpdateConfig, UpdateOrder, UpdateState,
};
use skep_store::{Scratch, View};

use crate::placement::scheduler::{SuitableNodes, fixed_ports};
use crate::tasks::slots::may_be_running;
use crate::volumes::user_of;

/// The settings by which the service's tasks are replaced now.
pub fn update_config_of(view: &View, service: &Service) -> UpdateConfig {
    let mut update = service.spec.update.unwrap_or_default();
    if service.is_on_trial() {
        update.failure_action = FailureAction::Rollback;
    }
    // A service that must not go down for an update must not for the way back either.
    let rollback =
        || service.spec.rollback.unwrap_or(UpdateConfig { order: update.order, ..UpdateConfig::default() });
    let goes_back =
        service.update.as_ref().is_some_and(|update| update.state == UpdateState::RollbackStarted);
    let mut config = if goes_back { rollback() } else { update };
    if config.order == UpdateOrder::StartFirst
        && (data_prevents_overlap(view, service) || default_order_would_lose_files(view, service))
    {
        config.order = UpdateOrder::StopFirst;
    }
    config
}

/// A program may first save as it stops, as Redis does: into a volume of its image, or into its container, whose files a restart
/// keeps. A successor that is running by then never sees that.
fn default_order_would_lose_files(view: &View, service: &Service) -> bool {
    let spec = &service.spec;
    if !spec.has_default_order() {
        return false;
    }
    let is_restarted = service.releases.wanted.cause == ReleaseCause::Restart
        && service.update.as_ref().is_none_or(|update| update.state.is_running());
    let nodes = view.service_on_nodes(service.id).filter_map(|(node, _)| view.node(node));
    let volumes = nodes.flat_map(|node| node.description.data.iter().flat_map(|data| &data.volumes));
    let mut owners = volumes.filter_map(|volume| volume.owner.as_ref());
    is_restarted || owners.any(|owner| owner.service == spec.name && !spec.is_disposable(&owner.target))
}

/// Whether the service's tasks are replaced `stop-first` whatever its spec says, because they have written to an anonymous
/// volume. Nobody has chosen to let two tasks write there, since most such volumes come from the image. A canary has to run
/// beside the old tasks.
pub fn data_prevents_overlap(view: &View, service: &Service) -> bool {
    let spec = &service.spec;
    if !spec.keeps_anonymous_volumes() || spec.canary.is_some() {
        return false;
    }
    if spec.mode.is_global() {
        return view.nodes().any(|node| crate::volumes::has_written_anonymous(service, node));
    }
    view.anonymous_volumes_of_service(&spec.name).any(|record| user_of(view, record).is_some())
}

/// The order in which the service's tasks move to other nodes. It is `stop-first` if other services share its network: a
/// new task may need those to become ready, and they follow only when the old task has stopped.
pub(crate) fn order_of_moves(view: &View, service: &Service) -> UpdateOrder {
    match view.network_sharers(&service.spec.name).next() {
        Some(_) => UpdateOrder::StopFirst,
        None => update_config_of(view, service).order,
    }
}

/// How long a successor must run beside the old task. A program that crashes at its start is also running for a moment.
pub(crate) fn proof_time(spec: &ServiceSpec, config: &UpdateConfig) -> Duration {
    // A task with a health check counts as running only after it has passed.
    let test = spec.task.container.health.as_ref().map(|health| &health.test);
    let is_checked = matches!(test, Some(HealthTest::Command(_) | HealthTest::Shell(_)));
    match config.order {
        UpdateOrder::StartFirst if !is_checked => config.handover_time(),
        _ => Duration::ZERO,
    }
}

/// Whether a `start-first` successor finds no node because of its predecessor: that has its host port, or is the last replica
/// that its node may have. Under a default order, so does anything else that it holds. The predecessor then has to stop first after all.
pub(super) fn blocks_successor(view: &View, now: Timestamp, old: &Task, next: &Task) -> bool {
    let has_no_node = next.status.state == TaskState::Pending
        && next.status.error.as_ref().is_some_and(|error| !error.kind().is_waiting());
    if !has_no_node || is_node_connecting(view) {
        return false;
    }
    let (Some(old_spec), Some(spec)) = (view.task_spec(old), view.task_spec(next)) else { return false };
    let has_its_port = fixed_ports(spec).any(|port| fixed_ports(old_spec).any(|held| held.clashes(port)));
    let replicas_max = spec.task.placement.max_replicas_per_node;
    let fills_node = view
        .service_on_nodes(old.service)
        .any(|(node, count)| Some(node) == old.node && u64::from(count) == replicas_max);
    if !(has_its_port || fills_node || spec.has_default_order())
        || (next.node.is_none() && will_free_node(view, old.service))
    {
        return false;
    }
    let mut stopped = Task { desired: TaskState::Shutdown, ..old.clone() };
    stopped.status.state = TaskState::Shutdown;
    let mut without_old = Scratch::new(view.clone());
    without_old.apply([Change::Update(stopped.into())]);
    let without_old = without_old.view();
    let mut nodes = SuitableNodes::new(&without_old, next.service, next.spec_version, spec, now);
    old.node.is_some_and(|node| nodes.has_room_on(node))
}

/// Whether one of the service's tasks is stopping, or has a successor on another node.
fn will_free_node(view: &View, service: ServiceId) -> bool {
    let mut slots = BTreeSet::new();
    view.service_tasks(service)
        .filter(|task| may_be_running(view, task))
        .any(|task| !task.is_wanted() || !slots.insert(task.slot))
}

/// Whether a node is connecting to the leader, and may take tasks in a moment.
pub(super) fn is_node_connecting(view: &View) -> bool {
    view.nodes()
        .any(|node| node.status.state == NodeState::Unknown && node.spec.availability == Availability::Active)
}
