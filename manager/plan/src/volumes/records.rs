//! The planner that records where each slot has its volumes.

use skep_model::{
    Change, Kind, LeftCopy, Meta, Node, NodeState, ObjectKey, Service, Task, TaskState, Timestamp, Volume,
};
use skep_store::View;

use super::home::{has, holds_data, node_of};
use crate::reconciler::{Plan, Reconciler};
use crate::slots::wanted_tasks_by_slot;

/// Writes the record of a volume when a task with it gets a node, also for tasks from before there were records. Deletes
/// records that say nothing any more.
#[derive(Clone, Copy, Debug, Default)]
pub struct VolumeRecords;

impl Reconciler for VolumeRecords {
    fn name(&self) -> &'static str {
        "volume records"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Task, Kind::Service, Kind::Node, Kind::Cluster]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        if !view.cluster().is_some_and(|cluster| cluster.records_volumes()) {
            return plan;
        }
        for record in view.volumes().filter(|record| is_spent(view, record, now)).take(plan.room()) {
            plan.group([Change::Remove { key: ObjectKey::Volume(record.id), version: record.meta.version }]);
        }
        // The format may just have been raised.
        let since = if view.changed_at(Kind::Cluster) > settled { 0 } else { settled };
        let is_bound = |service: &Service| !service.spec.mode.is_global() && service.spec.has_named_volumes();
        for service in view.services_since(since).into_iter().filter(|service| is_bound(service)) {
            for tasks in wanted_tasks_by_slot(view, service.id).into_values() {
                let given = tasks.into_iter().filter(|task| task.is_given());
                if let Some(task) =
                    given.max_by_key(|task| (task.meta.created_at, task.id)).filter(|_| !plan.is_full())
                {
                    plan.group(recorded(view, task, now));
                }
            }
        }
        plan
    }
}

/// The changes that make this task the last writer of its slot's volumes.
fn recorded(view: &View, task: &Task, now: Timestamp) -> Vec<Change> {
    let (Some(spec), Some(node)) = (view.task_spec(task), task.node.and_then(|id| view.node(id))) else {
        return Vec::new();
    };
    let change = |name: String| {
        let known = view.slot_volume(&spec.name, task.slot, &name);
        // Until the node reports the volume, the state of the record's task is the only evidence of data. A successor
        // that has not started would erase it.
        let is_evidence = |known: &Volume| {
            known.node == node.id && task.status.state < TaskState::Starting && holds_data(view, known, now)
        };
        let is_unproven = task.status.state.is_ended() || known.is_some_and(|known| is_evidence(known));
        if known.is_some_and(|known| known.task == task.id) || (is_unproven && !has(node, &name)) {
            return None;
        }
        let left = match newer_copy(view, task, node, &name, now) {
            Some(hostname) => Some(LeftCopy { hostname, at: now, found_another: has(node, &name) }),
            None => known.and_then(|known| known.left.clone()),
        };
        let record = Volume {
            id: Volume::id_of(&spec.name, task.slot, &name),
            meta: known.map_or_else(Meta::default, |known| known.meta),
            name,
            service: spec.name.clone(),
            slot: task.slot,
            node: node.id,
            hostname: node.description.hostname.clone(),
            task: task.id,
            since: now,
            left,
        };
        Some(if known.is_some() { Change::Update(record.into()) } else { Change::Create(record.into()) })
    };
    spec.binding_volumes(task.service, task.slot).into_iter().filter_map(change).collect()
}

/// The records for those volumes of a service's first slot that have none, and that the task of a step has mounted.
pub(crate) fn first_records(view: &View, service: &Service, task: &Task, now: Timestamp) -> Vec<Change> {
    let Some(node) = task.node.and_then(|id| view.node(id)).filter(|_| !service.spec.mode.is_global()) else {
        return Vec::new();
    };
    let mounted = view.task_spec(task).map(|spec| spec.binding_volumes(task.service, 1)).unwrap_or_default();
    let record = |name: String| Volume {
        id: Volume::id_of(&service.spec.name, 1, &name),
        meta: Meta::default(),
        name,
        service: service.spec.name.clone(),
        slot: 1,
        node: node.id,
        hostname: node.description.hostname.clone(),
        task: task.id,
        since: now,
        left: None,
    };
    let new = mounted.into_iter().filter(|name| view.slot_volume(&service.spec.name, 1, name).is_none());
    new.map(|name| Change::Create(record(name).into())).collect()
}

/// The hostname of another node on which this slot, or another service, has written the volume more recently.
fn newer_copy(view: &View, task: &Task, node: &Node, name: &str, now: Timestamp) -> Option<String> {
    let service = &view.task_spec(task)?.name;
    let is_here = |record: &Volume| node_of(view, record).is_some_and(|own| own.id == node.id);
    let own = view.slot_volume(service, task.slot, name);
    // Each replica has a copy of its own, so only services with a single one write to the same data.
    let is_single =
        |record: &Volume| record.slot == 1 && view.slot_volume(&record.service, 2, name).is_none();
    let others = (task.slot == 1).then(|| view.volumes_named(name, None)).into_iter().flatten();
    let all = own.into_iter().chain(others.filter(|record| is_single(record)));
    let newest = all
        .filter(|record| holds_data(view, record, now))
        .max_by_key(|record| (record.since, is_here(record)))?;
    let left_own = own.filter(|own| !is_here(own) && holds_data(view, own, now));
    Some(newest).filter(|record| !is_here(record)).or(left_own).map(|record| record.hostname.clone())
}

/// Whether the volume was removed, or its slot is gone and the data is lost or has a new owner.
fn is_spent(view: &View, record: &Volume, now: Timestamp) -> bool {
    let owner = view.service_named(&record.service);
    let Some(node) = view.node(record.node) else {
        // A service that is deployed again must find the way to the copies and backups.
        let group = view.group_of(record.node, &record.name);
        return owner.is_none() && !group.is_some_and(|group| super::groups::is_recoverable(view, group));
    };
    let is_live = view.task(record.task).is_some_and(|task| task.is_wanted());
    if !is_live && node.status.state == NodeState::Ready && !holds_data(view, record, now) {
        return true;
    }
    // A stopped service keeps all its slots.
    let has_slot = |replicas| replicas == 0 || u64::from(record.slot) <= replicas;
    let is_owned = is_live || owner.is_some_and(|service| service.spec.mode.replicas().is_some_and(has_slot));
    !is_owned && view.volumes_named(&record.name, Some(node.id)).any(|other| other.since > record.since)
}
