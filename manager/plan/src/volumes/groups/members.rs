//! Finds what belongs to a group of volumes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_model::{BackupPolicy, NodeId, Service, Task, TaskState, Volume, VolumeGroup, VolumePolicy};
use skep_store::View;

use crate::volumes::{Slot, user_of};

/// The services that use some volumes of one node.
#[derive(Debug, Default)]
pub(super) struct Members<'v> {
    /// These volumes and all that are mounted together with them, each with its lowest slot.
    pub(super) volumes: BTreeMap<String, u32>,
    /// Those of them that a service uses.
    pub(super) used: BTreeSet<String>,
    /// The other nodes on which these slots have volumes.
    pub(super) elsewhere: BTreeSet<NodeId>,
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
                for other in Slot::of_service(view, service, record.slot).records() {
                    match other.node == node {
                        true => open.push(other.name.clone()),
                        false => _ = members.elsewhere.insert(other.node),
                    }
                }
                members.used.insert(name.clone());
                members
                    .policies
                    .extend(policies_of(view, service, record).map(|policy| (name.clone(), policy)));
                members.services.push(service);
            }
            let slot = view.volumes_named(&name, Some(node)).map(|record| record.slot).min();
            members.volumes.insert(name, slot.unwrap_or(1));
        }
        // A volume's own backups come before those of any service.
        members.policies.sort_by_key(|(_, policy)| policy.is_for_all_data());
        members.services.sort_by_key(|service| service.id);
        members.services.dedup_by_key(|service| service.id);
        members
    }

    pub(super) fn has_policy(&self) -> bool {
        !self.policies.is_empty()
    }

    /// Whether the last change of a service has taken the copies from a volume that it still mounts.
    pub(super) fn has_ended_copies(&self) -> bool {
        self.policy().copies == 0
            && self.services.iter().any(|service| {
                let mut before = service.previous_spec.iter().flat_map(|spec| &spec.volume_policies);
                before.any(|it| {
                    it.copies > 0 && service.spec.named_volumes().any(|own| own.1.name == it.volume)
                })
            })
    }

    pub(super) fn backup(&self, volume: &str) -> Option<&'v BackupPolicy> {
        self.policies.iter().filter(|own| own.0 == volume).find_map(|own| own.1.backup.as_deref())
    }

    /// The services in which the commands of the volume's backup may run: the service whose backup it is, or else its stack. To
    /// share a volume gives no access to another stack's containers. Empty if there is no such limit.
    pub(super) fn command_runners(&self, volume: &str) -> Vec<String> {
        let Some(backup) = self.backup(volume).filter(|it| !it.before.is_empty() || !it.command.is_empty())
        else {
            return Vec::new();
        };
        let has_set_it = |service: &&&Arc<Service>| {
            let mut backups =
                service.spec.volume_policies.iter().filter_map(|policy| policy.backup.as_deref());
            backups.any(|own| std::ptr::eq(own, backup))
        };
        let Some(author) = self.services.iter().find(has_set_it) else { return Vec::new() };
        if author.spec.policy_for_all_data().and_then(|policy| policy.backup.as_deref()) == Some(backup) {
            return vec![author.spec.name.clone()];
        }
        let Some(stack) = author.spec.stack() else { return Vec::new() };
        let of_stack = self.services.iter().filter(|service| service.spec.stack() == Some(stack));
        of_stack.map(|service| service.spec.name.clone()).collect()
    }

    /// Whether the user has chosen how often copies are made, or relies on it for automatic failover.
    pub(super) fn insists_on_period(&self) -> bool {
        self.policies.iter().any(|(_, policy)| policy.every.is_some() || policy.auto_failover)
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

/// The service's policies that apply to the record's volume.
pub(super) fn policies_of<'v>(
    view: &View,
    service: &'v Service,
    record: &Volume,
) -> impl Iterator<Item = &'v VolumePolicy> {
    let own = service.spec.volume_policy(service.id, record.slot, &record.name);
    own.into_iter().chain(service.spec.policy_for_all_data().filter(|_| !is_single_file(view, record)))
}

/// Whether the record stands for a file of the host. Only directories can be backed up.
pub fn is_single_file(view: &View, record: &Volume) -> bool {
    view.node(record.node).and_then(|node| node.volume(&record.name)).is_some_and(|volume| volume.is_file)
}

/// The tasks on the node that mount one of the volumes and have not ended.
pub(super) fn tasks_using<'v>(view: &'v View, node: NodeId, volumes: &[String]) -> Vec<&'v Arc<Task>> {
    let live = view.node_tasks(node).filter(|task| task.is_given() && !task.status.state.is_ended());
    live.filter(|task| Slot::names_of(view, task).iter().any(|name| volumes.contains(name))).collect()
}

pub(super) fn has_running_task(view: &View, group: &VolumeGroup) -> bool {
    tasks_using(view, group.node, &group.names()).iter().any(|task| task.status.state == TaskState::Running)
}
