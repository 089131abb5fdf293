//! Finds the settings whose change closes, stops or opens something. The spec asks for that, so none needs consent.

use std::collections::BTreeSet;

use skep_model::{BackupPolicy, NamespaceMode, NetworkTarget, PortConfig, ServiceSpec, VolumePolicy};
use skep_store::View;

use super::change::ServiceChange;
use crate::{Finding, FindingCode};

/// A setting whose change has a consequence that is easy to miss.
#[derive(Clone, Debug)]
pub struct RiskySetting {
    /// Its key in a stack file.
    pub field: &'static str,
    /// Tells apart the items of a list, as a plan does.
    pub item: String,
    pub consequence: String,
}

pub(super) fn findings(change: ServiceChange<'_>) -> Vec<Finding> {
    let (Some(old), Some(new)) = (change.old, change.new) else { return Vec::new() };
    let risks = risky_settings(change.before, Some(&old.spec), &new.spec_after_success()).into_iter();
    risks.map(|risk| Finding::new(FindingCode::RiskySetting, &new.spec.name, risk.consequence)).collect()
}

/// `before` is none for a new service. The view says which volumes exist, and has the networks of `before`.
pub fn risky_settings(view: &View, before: Option<&ServiceSpec>, after: &ServiceSpec) -> Vec<RiskySetting> {
    let mut risks = new_powers(before.unwrap_or(&ServiceSpec::default()), after);
    let Some(before) = before else { return risks };
    risks.extend(hidden_data(view, before, after));
    risks.extend(lost_protection(before, after));
    for port in before.endpoint.ports.iter().map(port_name) {
        if after.endpoint.ports.iter().all(|own| port_name(own) != port) {
            risks.push(risk("ports", &port, format!("Port {port} closes.")));
        }
    }
    let name = |target: &NetworkTarget| match target {
        NetworkTarget::Name(name) => Some(name.clone()),
        NetworkTarget::Id(id) => view.network(*id).map(|network| network.spec.name.clone()),
    };
    let is_kept = |target: &NetworkTarget| after.task.networks.iter().any(|own| own.target == *target);
    for left in
        before.task.networks.iter().filter(|own| !is_kept(&own.target)).filter_map(|own| name(&own.target))
    {
        risks.push(risk("networks", &left, format!("Tasks are no longer reachable on {left}.")));
    }
    if after.mode.replicas() == Some(0) && before.mode.replicas() != Some(0) {
        risks.push(risk("deploy.replicas", "", "All tasks stop."));
    }
    let constraints = &after.task.placement.constraints;
    if !constraints.is_empty()
        && *constraints != before.task.placement.constraints
        && after.has_named_volumes()
    {
        let text = "If the node with the volume no longer fits, the task waits until you move the volume.";
        risks.push(risk("deploy.placement.constraints", "", text));
    }
    risks
}

fn risk(field: &'static str, item: &str, consequence: impl Into<String>) -> RiskySetting {
    RiskySetting { field, item: item.to_owned(), consequence: consequence.into() }
}

/// What tasks get on their node, and the lease under which they then run.
fn new_powers(before: &ServiceSpec, after: &ServiceSpec) -> Vec<RiskySetting> {
    let (old, new) = (&before.task.container, &after.task.container);
    let granted = [
        ("privileged", new.privileged && !old.privileged),
        ("cap_add", new.capability_add.iter().any(|name| !old.capability_add.contains(name))),
        ("devices", new.devices.iter().any(|device| !old.devices.contains(device))),
        ("pid", new.pid_mode == NamespaceMode::Host && old.pid_mode != NamespaceMode::Host),
    ];
    let fields = granted.into_iter().filter_map(|(field, is_new)| is_new.then_some(field));
    let mut risks =
        Vec::from_iter(fields.map(|field| risk(field, "", "Tasks get access to more of their node.")));
    for VolumePolicy { volume, .. } in after.volume_policies.iter().filter(|policy| policy.auto_failover) {
        if !policy(before, volume).is_some_and(|old| old.auto_failover) {
            risks.push(risk(
                "x-skep.failover",
                volume,
                "Tasks stop when their node cannot reach the managers.",
            ));
        }
    }
    risks
}

fn hidden_data(view: &View, before: &ServiceSpec, after: &ServiceSpec) -> Vec<RiskySetting> {
    let (mounts, mut risks) = (&after.task.container.mounts, Vec::new());
    for mount in before.task.container.mounts.iter().filter(|mount| !mounts.contains(mount)) {
        // A path is data only once it is written, and to leave it then needs consent.
        let Some(old) = data(before, &mount.target).filter(|place| !place.starts_with('/')) else { continue };
        if mounts.iter().any(|own| data(after, &own.target).as_ref() == Some(&old)) {
            continue;
        }
        let new = data(after, &mount.target);
        let is_new_volume =
            |name: &&String| !name.contains(['{', '/']) && !view.nodes().any(|node| node.has_volume(name));
        let empty =
            new.as_ref().filter(is_new_volume).map(|name| format!(" Volume {name} would start empty."));
        let text = format!("Tasks no longer see the data in volume {old}.{}", empty.unwrap_or_default());
        risks.push(risk("volumes", &mount.target, text));
    }
    risks
}

fn lost_protection(before: &ServiceSpec, after: &ServiceSpec) -> Vec<RiskySetting> {
    let mut risks = Vec::new();
    let all = before.volume_policies.iter().chain(&after.volume_policies);
    for volume in BTreeSet::from_iter(all.map(|policy| &policy.volume)) {
        let had_own = own_backup(before, volume).is_some();
        match (backup(before, volume), backup(after, volume)) {
            (Some(_), None) if *volume == VolumePolicy::ALL_DATA => {
                let text = "Its data gets no more backups, except for volumes that have their own.";
                risks.push(risk("x-skep.backup", volume, text));
            }
            (Some(_), None) if had_own => {
                risks.push(risk("x-skep.backup", volume, format!("Volume {volume} gets no more backups.")))
            }
            (Some(old), Some(new)) if had_own && own_backup(after, volume).is_some() => {
                risks.extend(
                    shorter_retention(old, new, volume).map(|text| risk("x-skep.backup.keep", volume, text)),
                );
            }
            // The volume changes between a backup of its own and that of its service.
            (Some(old), Some(new)) if had_own || own_backup(after, volume).is_some() => {
                let texts = Vec::from_iter(
                    shorter_retention(old, new, volume).into_iter().chain(lost_command(old, new, volume)),
                );
                risks.extend((!texts.is_empty()).then(|| risk("x-skep.backup", volume, texts.join(" "))));
            }
            _ => {}
        }
        let has_copies = |spec| policy(spec, volume).is_some_and(|policy| policy.copies > 0);
        if has_copies(before)
            && !has_copies(after)
            && after.named_volumes().any(|(_, own)| own.name == *volume)
        {
            risks.push(risk(
                "x-skep.copies",
                volume,
                format!("The copies of volume {volume} on other nodes are deleted."),
            ));
        }
    }
    risks
}

fn port_name(port: &PortConfig) -> String {
    let address = port.address.map(|address| format!("{address}:")).unwrap_or_default();
    match port.published {
        0 => format!("{address}any for {}/{}", port.target, port.protocol),
        published => format!("{address}{published}/{}", port.protocol),
    }
}

fn policy<'s>(spec: &'s ServiceSpec, volume: &str) -> Option<&'s VolumePolicy> {
    spec.volume_policies.iter().find(|policy| policy.volume == volume)
}

fn own_backup<'s>(spec: &'s ServiceSpec, volume: &str) -> Option<&'s BackupPolicy> {
    policy(spec, volume)?.backup.as_deref()
}

/// The volume's own backup, or else that of all the service's data.
fn backup<'s>(spec: &'s ServiceSpec, volume: &str) -> Option<&'s BackupPolicy> {
    let is_mounted = spec.named_volumes().any(|(_, mounted)| mounted.name == volume);
    let of_service = if is_mounted { own_backup(spec, VolumePolicy::ALL_DATA) } else { None };
    own_backup(spec, volume).or(of_service)
}

fn shorter_retention(old: &BackupPolicy, new: &BackupPolicy, volume: &str) -> Option<String> {
    let data = if volume == VolumePolicy::ALL_DATA { "its data".into() } else { format!("volume {volume}") };
    old.keep
        .has_more_than(&new.keep)
        .then(|| format!("The next backup of {data} may remove older ones that are kept now."))
}

fn lost_command(old: &BackupPolicy, new: &BackupPolicy, volume: &str) -> Option<String> {
    let runs_command = |backup: &BackupPolicy| !backup.before.is_empty() || !backup.command.is_empty();
    (runs_command(old) && !runs_command(new))
        .then(|| format!("The backups of volume {volume} no longer run their command."))
}

/// Where the data is that tasks see at this path.
fn data(spec: &ServiceSpec, target: &str) -> Option<String> {
    spec.task.container.mounts.iter().find(|mount| mount.target == target)?.place()
}
