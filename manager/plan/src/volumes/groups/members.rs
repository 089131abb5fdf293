//! Finds what belongs to a group of volumes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use skep_model::{BackupPolicy, NodeId, Service, Task, Volume, VolumePolicy};
use skep_store::View;

/// The services that use some volumes of one node.
#[derive(Debug, Default)]
pub(super) struct Members<'v> {
    /// These volumes and all that are mounted together with them, each with its lowest slot.
    pub(super) volumes: BTreeMap<String, u32>,
    pub(super) services: Vec<&'v Arc<Service>>,
    /// By the name of the volume.
    policies: Vec<(String, &'v VolumePolicy)>,
}

impl<'v> Members<'v> {
    pub(super) fn of(view: &'v View, node: NodeId, mut open: Vec<String>) -> Self {
        let mut members = Self::default();
        while let Some(name) = open.pop() {
            if members.volumes.contains_key(&name) {
                continue;
            }
            for record in view.volumes_named(&name, Some(node)) {
                let Some(service) = user_of(view, record) else { continue };
                let is_here = |other: &String| {
                    view.slot_volume(&record.service, record.slot, other).is_some_and(|it| it.node == node)
                };
                open.extend(
                    service.spec.binding_volumes(service.id, record.slot).into_iter().filter(is_here),
                );
                let policy = service.spec.volume_policy(service.id, record.slot, &name);
                members.policies.extend(policy.map(|policy| (name.clone(), policy)));
                members.services.push(service);
            }
            let slot = view.volumes_named(&name, Some(node)).map(|record| record.slot).min();
            members.volumes.insert(name, slot.unwrap_or(1));
        }
        members.services.sort_by_key(|service| service.id);
        members.services.dedup_by_key(|service| service.id);
        members
    }

    pub(super) fn has_policy(&self) -> bool {
        !self.policies.is_empty()
    }

    pub(super) fn backup(&self, volume: &str) -> Option<&'v BackupPolicy> {
        self.policies.iter().filter(|own| own.0 == volume).find_map(|own| own.1.backup.as_deref())
    }

    /// The policy for the whole group: the strictest value that any of its volumes has.
    pub(super) fn policy(&self) -> VolumePolicy {
        let all = || self.policies.iter().map(|own| own.1);
        let least = |read: fn(&VolumePolicy) -> Option<Duration>| all().filter_map(read).min();
        VolumePolicy {
            copies: all().map(|policy| policy.copies).max().unwrap_or(0),
            every: least(|policy| (policy.copies > 0).then(|| policy.copy_period())),
            auto_failover: all().any(|policy| policy.auto_failover && policy.copies > 0),
            max_loss: least(VolumePolicy::loss_limit),
            freeze_limit: least(|policy| policy.freeze_limit),
            ..VolumePolicy::default()
        }
    }
}

/// The record's service, if that exists and still mounts the volume.
pub(super) fn user_of<'v>(view: &'v View, record: &Volume) -> Option<&'v Arc<Service>> {
    let mounts = |service: &&Arc<Service>| {
        service.spec.binding_volumes(service.id, record.slot).contains(&record.name)
    };
    view.service_named(&record.service).filter(mounts)
}

/// The tasks on the node that mount one of the volumes and have not ended.
pub(super) fn tasks_using<'v>(view: &'v View, node: NodeId, volumes: &[String]) -> Vec<&'v Arc<Task>> {
    let live = view.node_tasks(node).filter(|task| task.is_given() && !task.status.state.is_ended());
    live.filter(|task| volumes_of(view, task).iter().any(|name| volumes.contains(name))).collect()
}

pub(super) fn volumes_of(view: &View, task: &Task) -> Vec<String> {
    view.task_spec(task).map(|spec| spec.binding_volumes(task.service, task.slot)).unwrap_or_default()
}
