//! The planner that keeps the records of volumes up to date with what nodes report.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    BindingRule, Change, DataId, DataMount, Kind, LeftCopy, Mount, MountKind, Node, NodeState, NodeVolume,
    ObjectKey, STACK_LABEL, Service, SlotPath, Task, TaskId, TaskState, TaskStatus, Timestamp, Volume,
    limits,
};
use skep_store::View;

use super::directories::is_host_path;
use super::global;
use super::locator::{LastSeen, VolumeLocator, is_aside};
use super::slot::{Slot, may_run_beside, new_record, pins_slot, service_of, user_of};
use crate::placement::project_home::has_started;
use crate::rollout::release::version_in_slot;
use crate::rounds::reconciler::{Plan, Reconciler, services_to_check};
use crate::tasks::slots::in_same_slot;

/// Lets records follow their data, and deletes those that say nothing any more. Adds those that the scheduler could not
/// write: for places that have just been written, and for tasks from before there were records.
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
        for record in view.data_records() {
            let removal = Change::Remove { key: ObjectKey::Volume(record.id), version: record.meta.version };
            match revised(view, record, now, &mut plan)
                .map(|next| with_path_in_file(view, with_image(view, with_use(view, next, now))))
            {
                Some(next) if next == **record => {}
                Some(next) if next.id == record.id => plan.group([Change::Update(next.into())]),
                Some(next) if !is_name_taken(view, &next) => {
                    plan.group([removal, Change::Create(next.into())]);
                }
                _ => plan.group([removal]),
            }
        }
        // The format may just have been raised.
        let since = if view.changed_at(Kind::Cluster) > settled { 0 } else { settled };
        let services: Vec<&Arc<Service>> = match services_to_check(view, since) {
            Some(ids) => ids.into_iter().filter_map(|id| view.service(id)).collect(),
            None => view.services().collect(),
        };
        for service in services.iter().filter(|service| {
            service.spec.has_named_volumes()
                || (service.spec.is_placed_by_data() && service.spec.uses_its_host())
        }) {
            for task in view.wanted_tasks(service.id) {
                let of_predecessor = written_last(view, task, now).filter(|records| !records.is_empty());
                plan.group(
                    of_predecessor.or_else(|| unrecorded(view, task, now, |_| true)).unwrap_or_default(),
                );
            }
        }
        let nodes: Vec<&Arc<Node>> = match view.nodes_changed_since(since) {
            Some(ids) => ids.into_iter().filter_map(|id| view.node(id)).collect(),
            None => view.nodes().collect(),
        };
        let of_nodes = nodes.iter().flat_map(|node| global::unrecorded_anonymous(view, node, now));
        let of_services = services.iter().flat_map(|service| global::unrecorded_places(view, service, now));
        // A node may have two tasks of a service.
        let missing = BTreeMap::from_iter(of_services.chain(of_nodes).map(|record| (record.id, record)));
        for record in missing.into_values() {
            plan.group([Change::Create(with_path_in_file(view, with_image(view, record)).into())]);
        }
        for node in nodes {
            let volumes = node.description.data.iter().flat_map(|data| &data.volumes);
            for volume in volumes {
                plan.group(anonymous(view, node, volume, now).unwrap_or_default());
            }
        }
        plan
    }
}

/// The record with whether its service has gone on without the data.
fn with_use(view: &View, record: Volume, now: Timestamp) -> Volume {
    if !record.data.is_known() {
        return record;
    }
    let Some(service) = view.service_named(&record.service) else { return record };
    let has_other_mode = !record.target.is_empty() && service_of(view, &record).is_none();
    let since = match service.spec.shows(service.id, &record) && !has_other_mode {
        false => Timestamp::NEVER,
        true if record.is_left_behind() => now,
        true => record.since,
    };
    Volume { since, ..record }
}

/// The record with the image of the release that has its data, once the service has a proven one.
fn with_image(view: &View, record: Volume) -> Volume {
    let service =
        view.service_named(&record.service).filter(|service| service.proven != 0 && !record.is_left_behind());
    let owner = service.and_then(|service| {
        view.release(service.id, version_in_slot(view, service, record.slot, service.proven))
    });
    match owner {
        Some(release) => Volume { image: release.spec.task.container.image.clone(), ..record },
        None => record,
    }
}

/// Whether the volume becomes that of the service's stack: that is the first one to declare it and write to it. It then stays so.
fn becomes_owner(view: &View, service: &Service, record: &Volume) -> bool {
    let is_declared = |mount: &Mount| {
        !mount.read_only
            && matches!(&mount.kind, MountKind::Volume(volume) if volume.labels.contains_key(STACK_LABEL))
    };
    let is_of_other = |other: &Arc<Volume>| {
        !other.stack.is_empty()
            && Some(other.stack.as_str()) != service.spec.stack()
            && !other.is_left_behind()
    };
    // Until its node has reported it, it may turn out to be a directory.
    record.stack.is_empty()
        && record.data.is_known()
        && service.spec.mount_of(service.id, record).is_some_and(is_declared)
        && !view.volumes_named(&record.name, Some(record.node)).any(is_of_other)
}

/// The record with its stack, and with what that calls the directory or with its subpaths. That outlasts the service, whose spec says it
/// until then.
fn with_path_in_file(view: &View, record: Volume) -> Volume {
    let Some(service) = view.service_named(&record.service) else { return record };
    let spec = &service.spec;
    if record.directory.is_empty() {
        let owner = if becomes_owner(view, service, &record) { spec.stack() } else { None };
        return Volume {
            stack: owner.unwrap_or(&record.stack).to_owned(),
            path_in_file: spec.written_subpaths(&record),
            ..record
        };
    }
    let Some(stack) = spec.stack() else { return record };
    let path = match spec.relative_path_of(&record.directory) {
        Some(relative) => relative,
        None if is_host_path(view, &record) => &record.directory,
        None => return record,
    };
    Volume { stack: stack.to_owned(), path_in_file: path.to_owned(), ..record }
}

/// Whether the slot of a renamed volume has other data under the new name, in any service. That stays the slot's.
fn is_name_taken(view: &View, renamed: &Volume) -> bool {
    let mut namesakes = view.volumes_mounted(&renamed.name, Some(renamed.slot));
    namesakes.any(|other| other.service == renamed.service || other.data != renamed.data)
}

/// Whether the task has run, or its node has been told to start it.
fn may_have_run(task: &Task) -> bool {
    task.is_assigned() && (has_started(task) || task.desired == TaskState::Running)
}

/// The records for the paths that the slot's last task has first written as it stopped, if this one still waits.
fn written_last(view: &View, next: &Task, now: Timestamp) -> Option<Vec<Change>> {
    if may_have_run(next) {
        return None;
    }
    let last =
        in_same_slot(view, next).filter(|task| has_started(task)).max_by_key(|task| task.meta.created_at)?;
    unrecorded(view, last, now, |mount| mount.binding == BindingRule::OnceWritten)
}

/// The records that are missing for a task on its node.
fn unrecorded(
    view: &View,
    task: &Task,
    now: Timestamp,
    counts: fn(&DataMount) -> bool,
) -> Option<Vec<Change>> {
    if task.slot == 0 || !task.is_assigned() {
        return None;
    }
    let node = view.node(task.node?)?;
    let slot = Slot::of_task(view, task)?;
    let is_new =
        |mount: &&DataMount| counts(mount) && slot.record(&mount.name).is_none() && pins_slot(mount, node);
    let new = slot.mounts.iter().filter(is_new);
    // Once a task has ended, its volume may have been moved or removed.
    let is_unknown =
        |name: &str| node.has_volume(name) && view.volumes_mounted(name, Some(task.slot)).next().is_none();
    let used = new.filter(|mount| !task.status.state.is_ended() || is_unknown(&mount.name));
    let records =
        used.map(|mount| new_record(&slot.current.name, slot.number, &mount.name, node, task.id, now));
    Some(records.map(|record| Change::Create(record.into())).collect())
}

/// The record for an anonymous volume that has been written, unless its slot has gone on without it, or its service is global.
fn anonymous(view: &View, node: &Node, volume: &NodeVolume, now: Timestamp) -> Option<Vec<Change>> {
    let SlotPath { service, slot, target } = volume.owner.as_ref()?;
    let is_disposable = view.service_named(service).is_some_and(|own| own.spec.is_disposable(target));
    if volume.dispensable || *slot == 0 || is_disposable {
        return None;
    }
    let tasks =
        view.service_named(service).into_iter().flat_map(|service| view.slot_tasks(service.id, *slot));
    let last = tasks.filter(|task| may_have_run(task)).max_by_key(|task| task.meta.created_at);
    // One without an id stands for data that was lost or removed.
    let known = view.anonymous_volumes(service, *slot).find(|known| known.target == *target);
    if known.is_some_and(|known| known.data.is_known() || known.name == volume.name)
        || last.is_some_and(|task| task.node != Some(node.id))
    {
        return None;
    }
    let new =
        new_record(service, *slot, &volume.name, node, last.map_or(TaskId::new(0), |task| task.id), now);
    let new = Volume {
        target: target.clone(),
        data: volume.id,
        left: known.and_then(|known| known.left.clone()),
        ..new
    };
    let removal =
        known.map(|known| Change::Remove { key: ObjectKey::Volume(known.id), version: known.meta.version });
    Some(removal.into_iter().chain([Change::Create(new.into())]).collect())
}

/// The record as it should be; none if it is of no use any more.
fn revised(view: &View, record: &Volume, now: Timestamp, plan: &mut Plan) -> Option<Volume> {
    if record.is_global() {
        return global::revised(view, record);
    }
    if record.is_given_up() {
        return user_of(view, record).map(|_| record.clone());
    }
    let is_of_no_use = match view.service_named(&record.service) {
        Some(service) => service.spec.disposes_of(service.id, record),
        None => is_needless(view, record),
    };
    if is_of_no_use {
        return None;
    }
    let seen = LastSeen {
        node: record.node,
        hostname: &record.hostname,
        name: &record.name,
        id: record.data,
        since: record.since,
    };
    let (node, volume) = match seen.whereabouts(view) {
        VolumeLocator::AsBefore => return Some(record.clone()),
        VolumeLocator::On(node, volume) => (node, volume),
        VolumeLocator::Removed => {
            let live = users(view, record).find(|task| !task.status.state.is_ended()).map(|task| task.id);
            let is_replaced = view.node(record.node).is_some_and(|node| node.has_volume(&record.name));
            let task = live.or(is_replaced.then_some(record.task))?;
            // No command has told the swarm of a directory that was replaced.
            let left = (is_replaced && !record.directory.is_empty()).then(|| LeftCopy {
                hostname: record.hostname.clone(),
                at: now,
                found_another: true,
            });
            return Some(Volume { data: DataId::UNKNOWN, task, left, ..record.clone() });
        }
    };
    let next = Volume { node: node.id, hostname: node.description.hostname.clone(), ..record.clone() };
    let Some(NodeVolume { name, id: data, directory, dispensable, .. }) = volume.cloned() else {
        let is_unmade = !record.data.is_known()
            && node.status.state == NodeState::Ready
            && !node.has_volume(&record.name);
        return if is_unmade { unreported(view, next, now, plan) } else { Some(next) };
    };
    let binding = || {
        Some(Slot::of_service(view, view.service_named(&record.service)?, record.slot).mount(&name)?.binding)
    };
    if dispensable && !record.data.is_known() && binding() != Some(BindingRule::Always) {
        return None;
    }
    let id = if is_aside(&name, record.mounted_name()) {
        record.id
    } else {
        Volume::id_of(&record.service, record.slot, &name)
    };
    // A user who renames a volume decides where it is used from now on.
    let since = if id == record.id || !data.is_known() { next.since } else { Timestamp::NEVER };
    Some(Volume { id, name, data, directory, since, ..next })
}

/// Whether the data of a removed service has a later record that leads to it.
///
/// A service that only waits for the data has a copy of the record. That is no later one: the data still belongs to the removed
/// service if that comes back first.
fn is_needless(view: &View, record: &Volume) -> bool {
    let is_later = |other: &Arc<Volume>| {
        let order = |record: &Volume| (record.since, Reverse(record.meta.created_at), record.id);
        let is_in_use = view
            .service_named(&other.service)
            .is_some_and(|service| may_run_beside(view, &service.spec, other));
        // A database must find its image again, although a sidecar has used its volume too.
        let says_as_much = record.image.is_empty() || record.image == other.image;
        // A stack stays the owner of its volume, and another one has its own name for a directory.
        let is_of_same_stack = record.stack.is_empty() || record.stack == other.stack;
        (other.node, &other.name) == (record.node, &record.name)
            && is_of_same_stack
            && (is_in_use || (order(other) > order(record) && says_as_much))
    };
    record.target.is_empty() && view.volumes_mounted(record.mounted_name(), Some(record.slot)).any(is_later)
}

/// A volume that its node has not reported binds its slot for as long as a task may have written it.
fn unreported(view: &View, record: Volume, now: Timestamp, plan: &mut Plan) -> Option<Volume> {
    let deleted = || view.task_record(record.task).map(|task| &task.status);
    let status = view.task(record.task).map(|task| &task.status).or_else(deleted);
    let may_have_written = |status: &TaskStatus| {
        status.container.is_some() || !matches!(status.state, TaskState::Rejected | TaskState::Shutdown)
    };
    if status.is_some_and(|status| !may_have_written(status)) {
        let task = users(view, &record).find(|task| may_have_written(&task.status))?.id;
        return Some(Volume { task, ..record });
    }
    let statuses = || users(view, &record).map(|task| &task.status).chain(status);
    // An anonymous volume's record only says that its data was lost, until the next one is written.
    if statuses().any(|status| !status.state.is_ended())
        || (!record.target.is_empty() && user_of(view, &record).is_some())
    {
        return Some(record);
    }
    let times = statuses().map(|status| status.at).chain([record.since]);
    let end = times.filter_map(|at| at.full_wait_end(limits::VOLUME_REPORT_WAIT, now)).max()?;
    // Otherwise the record is in nobody's way, and goes with the next change.
    if view.waiting_groups().next().is_some() {
        plan.wake(end);
    }
    Some(record)
}

/// The tasks that were given the record's volume on its node.
fn users<'a>(view: &'a View, record: &'a Volume) -> impl Iterator<Item = &'a Arc<Task>> {
    view.node_tasks(record.node)
        .filter(|task| task.is_assigned() && Slot::names_of(view, task).contains(&record.name))
}
