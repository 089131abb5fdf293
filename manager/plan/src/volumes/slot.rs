//! The volumes of a slot, and the records that bind it to them.

use std::cmp::Reverse;
use std::sync::Arc;

use skep_model::{
    BindingRule, BoundVolume, Change, DataId, DataMount, LeftCopy, Meta, MountRole, Node, ObjectKey,
    STOPPED_LABEL, Service, ServiceId, ServiceSpec, Task, TaskData, TaskError, TaskId, Timestamp, Volume,
    directory_volume,
};
use skep_store::View;

use super::home::outdated;
use crate::placement::node_matcher::NodeMatcher;
use crate::placement::project_home::has_started;
use crate::rollout::release::is_spared_once_written;

/// One slot of a service, with one of its specs.
#[derive(Debug)]
pub(crate) struct Slot<'v> {
    view: &'v View,
    pub(super) service: ServiceId,
    /// The service's present spec, or the task's if the service was removed.
    pub(crate) current: &'v ServiceSpec,
    /// 0 for a global service, whose tasks never change nodes. See [`super::global`].
    pub(crate) number: u32,
    pub(crate) mounts: Vec<DataMount>,
    /// The names of those that are paths outside the project.
    host_paths: Vec<String>,
}

impl<'v> Slot<'v> {
    /// None if it can have no data, and has no home. A `pre_start` step works in the first slot.
    pub(crate) fn of_task(view: &'v View, task: &Task) -> Option<Self> {
        let spec = view.task_spec(task)?;
        let owner = view.owner(task.service);
        let (service, current) = owner.map_or((task.service, spec), |owner| (owner.id, &owner.spec));
        let number = if service == task.service { task.slot } else { u32::from(!current.mode.is_global()) };
        (spec.has_named_volumes() || current.keeps_data() || current.home().is_some())
            .then(|| Self::new(view, service, number, spec, current))
    }

    pub(crate) fn of_service(view: &'v View, service: &'v Service, number: u32) -> Self {
        Self::new(view, service.id, number, &service.spec, &service.spec)
    }

    fn new(
        view: &'v View,
        service: ServiceId,
        number: u32,
        spec: &ServiceSpec,
        current: &'v ServiceSpec,
    ) -> Self {
        let mut mounts = spec.data_mounts(service, number, current);
        let mut host_paths = Vec::new();
        if current.is_placed_by_data() {
            for record in view.anonymous_volumes(&current.name, number) {
                if !spec.hides_anonymous_volume(&record.target) && !current.is_disposable(&record.target) {
                    mounts.push(DataMount {
                        name: record.mounted_name().to_owned(),
                        binding: BindingRule::OnceWritten,
                    });
                }
            }
            let paths = spec.writable_paths(service, number, current, MountRole::HostPath);
            host_paths.extend(paths.iter().map(|path| directory_volume(path)));
        }
        Self { view, service, current, number, mounts, host_paths }
    }

    /// The names of the volumes that a task uses.
    pub(crate) fn names_of(view: &View, task: &Task) -> Vec<String> {
        Slot::of_task(view, task).into_iter().flat_map(|slot| slot.mounts).map(|mount| mount.name).collect()
    }

    pub(crate) fn mount(&self, name: &str) -> Option<&DataMount> {
        self.mounts.iter().find(|mount| mount.name == name)
    }

    /// The stored record for a volume, even if its data is lost.
    pub(crate) fn record(&self, name: &str) -> Option<&'v Arc<Volume>> {
        self.view.slot_volume(&self.current.name, self.number, name)
    }

    pub(crate) fn records(&self) -> impl Iterator<Item = &'v Arc<Volume>> {
        self.mounts.iter().filter_map(|mount| self.record(&mount.name))
    }

    pub(crate) fn may_write_host_paths(&self) -> bool {
        !self.host_paths.is_empty()
    }

    /// The data that the slot must have: its own, or else what another service has, or had, under the same name.
    pub(crate) fn bindings(&self) -> Vec<Volume> {
        if self.number == 0 {
            return Vec::new();
        }
        let mut bindings = Vec::new();
        for DataMount { name, .. } in &self.mounts {
            if let Some(record) = self.record(name).filter(|record| self.holds(record)) {
                bindings.push(Volume::clone(record));
            } else if let Some(shared) = self.shared_record(name, |record| self.holds(record)) {
                bindings.push(self.as_own(name, Volume { target: String::new(), ..Volume::clone(shared) }));
            }
        }
        bindings
    }

    /// Whether the slot has to wait for this data. With `failover: auto`, its user has agreed that it goes on without its paths.
    fn holds(&self, record: &Volume) -> bool {
        let has_failed_over = || {
            self.view.node(record.node).is_none_or(|node| node.status.lease_expired)
                || self.records().any(|own| own.directory.is_empty() && own.node != record.node)
        };
        let is_left = self.current.is_leased() && !record.directory.is_empty() && has_failed_over();
        !record.is_given_up() && !is_left
    }

    /// Whether all its replicas must have the same files under this name.
    pub(crate) fn shares_with_replicas(&self, name: &str) -> bool {
        self.current.keeps_replicas_together()
            && self.mount(name).is_some_and(|mount| mount.binding < BindingRule::OnceWritten)
    }

    /// Whether a path outside the project means the same to the slot as to the record's service. Every host may have its own `/data`,
    /// so that holds only within a stack, and for a new service that takes the place of a removed one.
    fn means_same_path(&self, record: &Volume) -> bool {
        match user_of(self.view, record) {
            Some(other) => other.spec.stack().is_some() && other.spec.stack() == self.current.stack(),
            None => !self.view.slot_tasks(self.service, self.number).any(|task| has_started(task)),
        }
    }

    /// The record of another slot or service whose volume of this name the slot is to use. It shares with the same slot of
    /// other services. If those number their slots in another way, the lowest slots share.
    fn shared_record(&self, name: &str, counts: impl Fn(&Volume) -> bool) -> Option<&'v Arc<Volume>> {
        let view = self.view;
        let is_host_path = self.host_paths.iter().any(|own| own == name);
        let counts = |record: &Volume| counts(record) && (!is_host_path || self.means_same_path(record));
        if self.shares_with_replicas(name) {
            let others = view
                .volumes_mounted(name, None)
                .filter(|record| counts(record) && !self.is_apart_from(record));
            return others.max_by_key(|record| {
                let is_used = user_of(view, record).is_some();
                (may_run_beside(view, self.current, record), is_used, Reverse(record.slot), record.since)
            });
        }
        let has_same_slot = view.volumes_mounted(name, Some(self.number)).next().is_some();
        let slot = if has_same_slot || !self.is_lowest_slot(name) { Some(self.number) } else { None };
        let is_offered = |record: &Volume| match user_of(view, record) {
            _ if record.slot == self.number => record.service != self.current.name,
            Some(other) => {
                other.id != self.service && Slot::of_service(view, other, record.slot).is_lowest_slot(name)
            }
            None => record.name == name,
        };
        let others = view
            .volumes_mounted(name, slot)
            .filter(|record| counts(record) && is_offered(record) && !self.is_apart_from(record));
        others.max_by_key(|record| {
            (may_run_beside(view, self.current, record), Reverse(record.slot), record.since)
        })
    }

    /// Whether no lower slot of the service mounts this name.
    fn is_lowest_slot(&self, name: &str) -> bool {
        let first_wanted = self.view.wanted_slots(self.service, 1).next();
        let lowest = if self.current.mode.is_job() { 1 } else { first_wanted.unwrap_or(1) };
        let mounts_it = |slot| {
            self.current.data_mounts(self.service, slot, self.current).iter().any(|mount| mount.name == name)
        };
        // A name that another slot number would not give comes from a template, and belongs to this slot alone.
        lowest >= self.number || (!mounts_it(u32::MAX) && mounts_it(self.number))
    }

    /// Why the slot must not begin to use the node's volume of this name.
    pub(crate) fn obstacle(&self, node: &Node, name: &str) -> Option<TaskError> {
        let host = &node.description.hostname;
        let mut there = claims(self.view, node, name);
        let other = there.find(|record| record.slot == self.number && self.is_apart_from(record));
        let error = other.map(|record| TaskError::VolumeOfOtherService {
            volume: name.into(),
            host: host.clone(),
            service: record.service.clone(),
        });
        error.or_else(|| outdated(self.view, node, name))
    }

    /// Services whose constraints exclude each other have a volume each, as in Docker Swarm.
    fn is_apart_from(&self, record: &Volume) -> bool {
        let view = self.view;
        if let Some(other) = user_of(view, record).filter(|other| fit_together(view, &[&other.spec])) {
            return !fit_together(view, &[&other.spec, self.current]);
        }
        // The other service is gone, or its nodes are. A slot that has had data of its own is not that service under a new name.
        let had_other_data = self
            .record(record.mounted_name())
            .is_some_and(|stored| stored.data.history != record.data.history);
        had_other_data && !may_run_beside(view, self.current, record)
    }

    fn as_own(&self, name: &str, record: Volume) -> Volume {
        let service = self.current.name.clone();
        let meta = self.record(name).map(|stored| stored.meta).unwrap_or_default();
        // To use another service's volume does not make it this stack's.
        let stack = if record.service == service || !record.directory.is_empty() {
            record.stack.clone()
        } else {
            String::new()
        };
        Volume {
            id: Volume::id_of(&service, self.number, name),
            meta,
            service,
            slot: self.number,
            stack,
            ..record
        }
    }

    /// The change that stores a record of this slot; none if it is stored already.
    pub(crate) fn stored(&self, record: Volume) -> Option<Change> {
        match self.record(record.mounted_name()) {
            Some(known) => (**known != record).then(|| Change::Update(record.into())),
            None => Some(Change::Create(record.into())),
        }
    }

    /// The changes that go with the assignment of a task.
    pub(crate) fn bind(&self, bindings: &[Volume], task: TaskId, node: &Node, now: Timestamp) -> Vec<Change> {
        let mut changes = Vec::new();
        if self.number == 0 {
            return changes;
        }
        for mount in &self.mounts {
            let name = &mount.name;
            let is_there = node.has_volume(&mount.name);
            if let Some(bound) = bindings.iter().find(|bound| bound.name == *name).cloned() {
                // Until the node reports the volume, the record's task is the only evidence of data.
                changes.extend(self.stored(if is_there {
                    Volume { task, since: now, ..bound }
                } else {
                    bound
                }));
                continue;
            }
            let lost = self.record(name).or_else(|| self.shared_record(name, |_| true));
            // Should their node come back, those that shared the lost data must not return to it alone.
            let sharers = self.view.volumes_mounted(name, Some(self.number));
            let sharers = sharers.filter(|record| lost.is_some_and(|lost| lost.node == record.node));
            changes.extend(sharers.map(|record| Change::Remove {
                key: ObjectKey::Volume(record.id),
                version: record.meta.version,
            }));
            if pins_slot(mount, node) || (lost.is_some() && mount.binding == BindingRule::OnceWritten) {
                let left = lost.map(|lost| LeftCopy {
                    hostname: lost.hostname.clone(),
                    at: now,
                    found_another: is_there,
                });
                let target = self.record(name).map(|stored| stored.target.clone()).unwrap_or_default();
                let new = Volume {
                    left,
                    target,
                    ..new_record(&self.current.name, self.number, name, node, task, now)
                };
                changes.push(Change::Create(new.into()));
            }
        }
        changes
    }

    /// Whether the node has data for this mount that no slot is bound to, for example from another swarm.
    pub(crate) fn is_unclaimed(view: &View, mount: &DataMount, node: &Node) -> bool {
        node.has_volume(&mount.name)
            && pins_slot(mount, node)
            && claims(view, node, &mount.name).next().is_none()
    }
}

/// Whether the service is known to have a place for data. Only a node can tell that its image adds one.
pub(crate) fn may_have_data(view: &View, spec: &ServiceSpec) -> bool {
    let has_places = || {
        !spec.task.container.mounts.is_empty()
            || view.anonymous_volumes_of_service(&spec.name).next().is_some()
    };
    spec.has_named_volumes() || (spec.is_placed_by_data() && has_places())
}

/// The records for the node's volume of this name. Those of a host that has just joined again still name its old node.
fn claims<'v>(view: &'v View, node: &'v Node, name: &'v str) -> impl Iterator<Item = &'v Arc<Volume>> {
    let host = node.description.host_id;
    let all =
        (host != 0 && node.has_volume(name)).then(|| view.volumes_named(name, None)).into_iter().flatten();
    let is_earlier =
        move |id| id != node.id && view.node(id).is_some_and(|other| other.description.host_id == host);
    view.volumes_named(name, Some(node.id)).chain(all.filter(move |record| is_earlier(record.node)))
}

/// Whether a task on this node binds its slot to the volume there.
pub(super) fn pins_slot(mount: &DataMount, node: &Node) -> bool {
    let is_data = node.volume(&mount.name).map(|volume| !volume.dispensable);
    match mount.binding {
        BindingRule::Always => true,
        BindingRule::IfLocal => is_data.unwrap_or(node.description.data.is_some()),
        BindingRule::OnceWritten => is_data == Some(true),
        BindingRule::WithWriter => false,
    }
}

/// The record that binds a slot to a volume on this node. The planner of records adds the id of its data once the node
/// has reported it.
pub(super) fn new_record(
    service: &str,
    slot: u32,
    name: &str,
    node: &Node,
    task: TaskId,
    now: Timestamp,
) -> Volume {
    Volume {
        id: Volume::id_of(service, slot, name),
        meta: Meta::default(),
        name: name.to_owned(),
        service: service.to_owned(),
        slot,
        node: node.id,
        hostname: node.description.hostname.clone(),
        task,
        since: now,
        left: None,
        data: DataId::UNKNOWN,
        directory: String::new(),
        target: String::new(),
        image: String::new(),
        stack: String::new(),
        path_in_file: String::new(),
    }
}

/// Whether the record's node meets the constraints of the service.
pub(super) fn may_run_beside(view: &View, spec: &ServiceSpec, record: &Volume) -> bool {
    view.node(record.node).is_some_and(|node| NodeMatcher::new(&spec.task.placement).node(node))
}

/// Whether some node meets the constraints of all. One that has not described itself yet would meet every `!=`.
pub fn fit_together(view: &View, specs: &[&ServiceSpec]) -> bool {
    let matchers: Vec<_> = specs.iter().map(|spec| NodeMatcher::new(&spec.task.placement)).collect();
    view.nodes()
        .filter(|node| !node.description.hostname.is_empty())
        .any(|node| matchers.iter().all(|matcher| matcher.node(node)))
}

/// Whether another node than this one meets the constraints of the service.
pub fn fits_elsewhere(view: &View, spec: &ServiceSpec, node: &Node) -> bool {
    let matcher = NodeMatcher::new(&spec.task.placement);
    view.nodes().any(|other| other.id != node.id && matcher.node(other))
}

/// The service with the record's name, unless it has been created anew in another mode: a global one has no slots.
pub(super) fn service_of<'v>(view: &'v View, record: &Volume) -> Option<&'v Arc<Service>> {
    view.service_named(&record.service).filter(|service| service.spec.mode.is_global() == record.is_global())
}

/// The record's service, if that still has the slot and mounts the volume. A stopped service keeps its slots.
pub fn user_of<'v>(view: &'v View, record: &Volume) -> Option<&'v Arc<Service>> {
    let service = service_of(view, record)?;
    if record.is_global() {
        return super::global::uses(service, record).then_some(service);
    }
    let replicas = match service.spec.mode.replicas() {
        Some(0) => service.spec.labels.get(STOPPED_LABEL).and_then(|count| count.parse().ok()),
        replicas => replicas,
    };
    let has_slot = replicas.is_none_or(|replicas| u64::from(record.slot) <= replicas)
        || view.wanted_in_slot(service.id, record.slot).next().is_some();
    (has_slot && Slot::of_service(view, service, record.slot).mount(&record.name).is_some())
        .then_some(service)
}

/// What the task's node is told about its data.
pub fn task_data(view: &View, task: &Task) -> TaskData {
    let slot = Slot::of_task(view, task);
    let copies = super::copied_files(view, task).into_iter().map(|file| file.target.clone()).collect();
    let restarts = super::container_files::restarted_tasks(view, task);
    let Some((slot, spec)) = slot.zip(view.task_spec(task)) else {
        return TaskData { copies, restarts, ..TaskData::default() };
    };
    let bound = |record: &Arc<Volume>| BoundVolume {
        name: record.mounted_name().to_owned(),
        id: record.data,
        directory: record.directory.clone(),
        target: record.target.clone(),
    };
    let borrows = slot.service != task.service
        && slot.current.is_placed_by_data()
        && slot.current.keeps_anonymous_volumes();
    let paths = |role| spec.writable_paths(slot.service, slot.number, slot.current, role);
    TaskData {
        volumes: slot.records().filter(|record| !record.is_given_up()).map(bound).collect(),
        keeps_anonymous: slot.service == task.service && slot.current.keeps_anonymous_volumes(),
        directories: [paths(MountRole::ProjectPath), paths(MountRole::HostPath)].concat(),
        saved_directories: spec.saved_paths(slot.service, slot.number, slot.current),
        new_directories: super::new_directories::on_node(view, &slot, spec, task.node),
        copies,
        restarts,
        waits_for_health_once_written: is_spared_once_written(view, task),
        lent_by: if borrows { slot.current.name.clone() } else { String::new() },
        borrows_copies: borrows && view.is_one_off(task.service),
    }
}
