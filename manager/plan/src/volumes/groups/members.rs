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
    policies: Vec<AppliedPolicy<'v>>,
}

/// What one service asks for one volume.
#[derive(Debug)]
struct AppliedPolicy<'v> {
    volume: String,
    service: &'v Service,
    policy: &'v VolumePolicy,
}

impl AppliedPolicy<'_> {
    fn has_commands(&self) -> bool {
        self.policy
            .backup
            .as_ref()
            .is_some_and(|backup| !backup.before.is_empty() || !backup.command.is_empty())
    }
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
                    if other.node == node {
                        open.push(other.name.clone());
                    } else {
                        members.elsewhere.insert(other.node);
                    }
                }
                members.used.insert(name.clone());
                members.policies.extend(policies_of(view, service, record).map(|policy| AppliedPolicy {
                    volume: name.clone(),
                    service,
                    policy,
                }));
                members.services.push(service);
            }
            let slot = view.volumes_named(&name, Some(node)).map(|record| record.slot).min();
            members.volumes.insert(name, slot.unwrap_or(1));
        }
        // A volume's own backups come before those of any service. Then come those with commands, which the data may depend on.
        members.policies.sort_by_key(|applied| (applied.policy.is_for_all_data(), !applied.has_commands()));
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
                before.any(|policy| {
                    policy.copies > 0
                        && service.spec.named_volumes().any(|(_, volume)| volume.name == policy.volume)
                })
            })
    }

    /// The policies that ask for backups of the volume. The first one applies.
    fn backup_policies(&self, volume: &str) -> impl Iterator<Item = &AppliedPolicy<'v>> {
        self.policies
            .iter()
            .filter(move |applied| applied.volume == volume && applied.policy.backup.is_some())
    }

    pub(super) fn backup(&self, volume: &str) -> Option<&'v BackupPolicy> {
        self.backup_policies(volume).next()?.policy.backup.as_deref()
    }

    /// The service whose backup applies to a shared volume, and one that asks for something else with the same right.
    pub(super) fn conflicting_backups(&self, volume: &str) -> Option<(&'v Service, &'v Service)> {
        let mut policies = self.backup_policies(volume);
        let chosen = policies.next()?;
        let runs_in_one_service = chosen.policy.is_for_all_data() && chosen.has_commands();
        let ignored = policies.find(|other| {
            other.service.id != chosen.service.id
                && other.policy.is_for_all_data() == chosen.policy.is_for_all_data()
                && (other.policy.backup != chosen.policy.backup || runs_in_one_service)
        })?;
        Some((chosen.service, ignored.service))
    }

    /// The services in which the commands of the volume's backup may run: the service whose backup it is, or else its stack. To
    /// share a volume gives no access to another stack's containers. Empty if there is no such limit.
    pub(super) fn command_runners(&self, view: &View, node: NodeId, volume: &str) -> Vec<String> {
        let Some(chosen) = self.backup_policies(volume).next().filter(|chosen| chosen.has_commands()) else {
            return Vec::new();
        };
        if chosen.policy.is_for_all_data() {
            return vec![chosen.service.spec.name.clone()];
        }
        let Some(stack) = chosen.service.spec.stack() else { return Vec::new() };
        // A global service is no member, because its tasks do not follow a volume.
        let on_node = view.specs_on_node(node).filter_map(|(service, ..)| view.service(service));
        let services =
            self.services.iter().copied().chain(on_node.filter(|service| service.spec.mode.is_global()));
        let of_stack = services.filter(|service| service.spec.stack() == Some(stack));
        Vec::from_iter(BTreeSet::from_iter(of_stack.map(|service| service.spec.name.clone())))
    }

    /// Whether the user has chosen how often copies are made, or relies on it for automatic failover.
    pub(super) fn insists_on_period(&self) -> bool {
        self.policies.iter().any(|applied| applied.policy.every.is_some() || applied.policy.auto_failover)
    }

    /// The policy for the whole group: the strictest value that any of its volumes has.
    pub(super) fn policy(&self) -> VolumePolicy {
        let all = || self.policies.iter().map(|applied| applied.policy);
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
    let of_volume = service.spec.volume_policy(service.id, record.slot, &record.name);
    let of_service = match service.spec.policy_for_all_data() {
        Some(policy) if !is_single_file(view, record) && service.spec.saves(service.id, record) => {
            Some(policy)
        }
        _ => None,
    };
    of_volume.into_iter().chain(of_service)
}

/// Whether the record stands for a file of the host. Only directories can be backed up.
pub fn is_single_file(view: &View, record: &Volume) -> bool {
    view.node(record.node).and_then(|node| node.volume(&record.name)).is_some_and(|volume| volume.is_file)
}

/// The tasks on the node that mount one of the volumes and have not ended.
pub(super) fn tasks_using<'v>(view: &'v View, node: NodeId, volumes: &[String]) -> Vec<&'v Arc<Task>> {
    let live = view.node_tasks(node).filter(|task| task.is_assigned() && !task.status.state.is_ended());
    live.filter(|task| Slot::names_of(view, task).iter().any(|name| volumes.contains(name))).collect()
}

pub(super) fn has_running_task(view: &View, group: &VolumeGroup) -> bool {
    tasks_using(view, group.node, &group.names()).iter().any(|task| task.status.state == TaskState::Running)
}
