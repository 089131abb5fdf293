//! Finds the tasks of a planned change that would fit on no node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    Availability, Change, JobRun, Node, NodeState, ObjectKey, Service, ServiceId, ServiceMode,
    ServiceRelease, ServiceSpec, Task, TaskState, Timestamp,
};
use skep_store::{Scratch, View};

use crate::orchestration::runs::is_job_under_way;
use crate::rollout::update::Staleness;
use crate::rounds::reconciler::Reconciler;
use crate::tasks::handover::has_data;
use crate::volumes::groups::why_no_node_takes;
use crate::volumes::{Slot, fits_elsewhere};
use crate::{Allocator, Global, Jobs, Replicated, Scheduler};

/// Each round places about 750 tasks. Those beyond are not looked at, so that a plan stays quick.
const ROUNDS_MAX: usize = 10;

/// For each of these services, how many of its tasks would wait for a node, and why.
///
/// It runs the real planners on the state at the end of the update: old tasks and those of removed services are gone, and
/// nothing waits for another service or a schedule.
pub fn unplaceable(
    view: &View,
    services: &[ServiceId],
    now: Timestamp,
) -> BTreeMap<ServiceId, (usize, String)> {
    let mut scratch = Scratch::new(view.clone());
    let gone = view
        .services_with_tasks()
        .filter(|id| view.owner(*id).is_none())
        .flat_map(|id| view.service_tasks(id));
    scratch.apply(gone.map(|task| Change::Remove { key: ObjectKey::Task(task.id), version: 0 }));
    for service in services.iter().filter_map(|id| view.service(*id)) {
        scratch.apply(finish_update(view, service));
    }
    let planners: [&dyn Reconciler; 5] = [&Replicated, &Global, &Jobs, &Allocator, &Scheduler];
    for round in 0..ROUNDS_MAX {
        // The ids of new tasks follow from the time.
        let now = Timestamp::from_nanos(now.as_nanos() + round as u64);
        let mut is_quiet = true;
        for planner in planners {
            let groups = planner.plan(&scratch.view(), now).groups;
            is_quiet &= groups.is_empty();
            scratch.apply(groups.into_iter().flatten());
        }
        if is_quiet {
            break;
        }
    }
    let end = scratch.view();
    let waiting = |id: &ServiceId| {
        let mut tasks =
            end.wanted_tasks(*id).filter(|task| !task.is_assigned() && task.status.error.is_some());
        let why = tasks.next()?.status.error_text().to_string();
        Some((*id, (tasks.count() + 1, why)))
    };
    services.iter().filter_map(waiting).collect()
}

/// The services that would have no task after this node is drained, and why.
pub fn stranded_by_drain(view: &View, node: &Node, now: Timestamp) -> BTreeMap<ServiceId, String> {
    let mut scratch = Scratch::new(view.clone());
    // A drain waits for the nodes that are still connecting to a new leader.
    for other in view.nodes().filter(|other| other.status.state == NodeState::Unknown) {
        let mut other = Node::clone(other);
        other.status.state = NodeState::Ready;
        scratch.apply([Change::Update(other.into())]);
    }
    let view = &scratch.view();
    let mut stranded = without_other_node(view, node, now);
    for task in view.node_wanted(node.id).filter(|task| task.status.state == TaskState::Running) {
        let is_replicated = view
            .service(task.service)
            .is_some_and(|service| matches!(service.spec.mode, ServiceMode::Replicated { .. }));
        if is_replicated
            && !stranded.contains_key(&task.service)
            && view.service_on_nodes(task.service).all(|(other, _)| other == node.id)
            && !is_job_under_way(view, task)
            && let Some(why) = why_tied_to_node(view, task, node, now)
        {
            stranded.insert(task.service, why);
        }
    }
    stranded
}

fn why_tied_to_node(view: &View, task: &Task, node: &Node, now: Timestamp) -> Option<String> {
    if view.node_count() == 1 {
        return Some("the swarm has no other node".into());
    }
    // A task outlasts a change of the constraints if its node still meets them.
    let service = view.service(task.service)?;
    let is_stale = Staleness::new(view, service).is_stale(task);
    if !fits_elsewhere(view, if is_stale { view.task_spec(task)? } else { &service.spec }, node) {
        return Some("no other node meets its constraints".into());
    }
    Slot::of_task(view, task)?.bindings().iter().find_map(|record| why_no_node_takes(view, now, record))
}

/// The services whose tasks the scheduler would not place. It cannot tell for those that move with their data or with another
/// service, nor for those whose release is in doubt.
fn without_other_node(view: &View, node: &Node, now: Timestamp) -> BTreeMap<ServiceId, String> {
    let moves_freely = |task: &Task, service: &Service| {
        matches!(service.spec.mode, ServiceMode::Replicated { .. })
            && task.status.state == TaskState::Running
            && task.network_of.is_none()
            && view.network_sharers(&service.spec.name).next().is_none()
            && !has_data(view, task)
            && !is_job_under_way(view, task)
            && !service.has_open_update()
    };
    let leaving = || {
        view.node_wanted(node.id)
            .filter(|task| view.service(task.service).is_some_and(|service| moves_freely(task, service)))
    };
    let mut scratch = Scratch::new(view.clone());
    scratch.apply(leaving().map(|task| Change::Remove { key: ObjectKey::Task(task.id), version: 0 }));
    let mut drained = node.clone();
    drained.spec.availability = Availability::Drain;
    scratch.apply([Change::Update(drained.into())]);
    let services: BTreeSet<ServiceId> = leaving().map(|task| task.service).collect();
    let waiting = unplaceable(&scratch.view(), &Vec::from_iter(services), now).into_iter();
    waiting
        .filter(|(id, (count, _))| *count >= view.task_counts(*id).slots as usize)
        .map(|(id, (_, why))| (id, why))
        .collect()
}

/// The changes that put a service into its state at the end of its update: its old tasks are gone, and nothing holds new
/// ones back.
fn finish_update(view: &View, service: &Service) -> Vec<Change> {
    let staleness = Staleness::new(view, service);
    let old =
        view.wanted_tasks(service.id).filter(|task| staleness.is_stale(task) || service.spec.mode.is_job());
    let mut changes: Vec<Change> =
        old.map(|task| Change::Remove { key: ObjectKey::Task(task.id), version: 0 }).collect();
    let spec =
        Arc::new(ServiceSpec { depends_on: Vec::new(), schedule: None, ..ServiceSpec::clone(&service.spec) });
    let release = ServiceRelease {
        service: service.id,
        spec_version: service.spec_version,
        meta: service.meta,
        spec: Arc::clone(&spec),
    };
    let job = spec.mode.is_job().then(JobRun::default);
    // Otherwise its new tasks would start from the release before.
    let proven = service.spec_version;
    let service = Service { spec, proven, job, pre_start: None, update: None, ..service.clone() };
    changes.push(Change::Update(service.into()));
    changes.push(Change::Update(release.into()));
    changes
}
