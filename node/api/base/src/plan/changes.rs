//! Compares two specs of a service, and says which differences are dangerous.

use skep_model::{BackupPolicy, MountKind, ServiceSpec, VolumePolicy};
use skep_rest::{Setting, SettingChange};
use skep_store::View;

use super::compare::compare;
use super::settings::settings;

/// The settings that differ, dangerous ones first. `before` is none for a new service. The view says which volumes exist.
pub fn changes(view: &View, before: Option<&ServiceSpec>, after: &ServiceSpec) -> Vec<SettingChange> {
    let old = before.map(settings).unwrap_or_default();
    let new = settings(after);
    let differences = compare(by_key(&old), by_key(&new));
    let removed = old.iter().filter(|setting| {
        differences.get(&key(setting)).is_some_and(|difference| difference.after.is_none())
    });
    let mut found = Vec::new();
    // A plan lists its changes in the order of the settings, not in that of their keys.
    for setting in new.iter().chain(removed) {
        let Some(difference) = differences.get(&key(setting)) else { continue };
        let mut change = SettingChange {
            field: setting.field.clone(),
            item: setting.item.clone(),
            before: difference.before.map(str::to_owned),
            after: difference.after.map(str::to_owned),
            sensitive: setting.sensitive,
            ..SettingChange::default()
        };
        change.danger = danger(view, &change, before, after).unwrap_or_default();
        found.push(change);
    }
    found.sort_by_key(|change| change.danger.is_empty());
    found
}

fn key(setting: &Setting) -> (&str, &str) {
    (&setting.field, &setting.item)
}

fn by_key(settings: &[Setting]) -> impl Iterator<Item = ((&str, &str), &str)> {
    settings.iter().map(|setting| (key(setting), setting.value.as_str()))
}

fn danger(
    view: &View,
    change: &SettingChange,
    before: Option<&ServiceSpec>,
    after: &ServiceSpec,
) -> Option<String> {
    let (item, is_gone) = (&change.item, change.after.is_none());
    match change.field.as_str() {
        "volumes" => {
            let (old, new) = (data(before?, item)?, data(after, item));
            let name = new
                .as_deref()
                .and_then(|new| new.strip_prefix("volume "))
                .filter(|name| !name.contains(['{', '/']));
            let exists =
                |name: &&str| view.nodes().any(|node| node.description.volumes.iter().any(|own| own == name));
            let empty =
                name.filter(|name| !exists(name)).map(|name| format!(" Volume {name} would start empty."));
            let mounts = &after.task.container.mounts;
            let may_have_moved =
                old.starts_with("host path") && new.as_ref().is_some_and(|new| new.starts_with("host path"));
            let unless = if may_have_moved { ", unless you have moved or copied it" } else { "" };
            (!mounts.iter().any(|it| data(after, &it.target).as_ref() == Some(&old))).then(|| {
                format!("Tasks no longer see the data in {old}{unless}.{}", empty.unwrap_or_default())
            })
        }
        "x-skep.backup" if is_gone && *item == *VolumePolicy::ALL_DATA => {
            Some("Its data gets no more backups, except for volumes that have their own.".into())
        }
        "x-skep.backup" if is_gone && backup(after, item).is_none() => {
            Some(format!("Volume {item} gets no more backups."))
        }
        // The volume changes between a backup of its own and that of its service.
        "x-skep.backup" if is_gone || change.before.is_none() => {
            let (old, new) = (backup(before?, item)?, backup(after, item)?);
            let dangers = Vec::from_iter(
                shorter_retention(old, new, item).into_iter().chain(lost_command(old, new, item)),
            );
            Some(dangers.join(" "))
        }
        "x-skep.backup.keep" => shorter_retention(own_backup(before?, item)?, own_backup(after, item)?, item),
        "x-skep.copies" if is_gone && after.named_volumes().any(|it| it.1.name == *item) => {
            Some(format!("The copies of volume {item} on other nodes are deleted."))
        }
        "x-skep.failover" if !is_gone => Some("Tasks stop when their node cannot reach the managers.".into()),
        "ports" if is_gone => Some(format!("Port {item} closes.")),
        "networks" if is_gone => Some(format!("Tasks are no longer reachable on {item}.")),
        "deploy.replicas" if before.is_some() && change.after.as_deref() == Some("0") => {
            Some("All tasks stop.".into())
        }
        "deploy.placement.constraints" if before.is_some() && !is_gone && after.has_named_volumes() => Some(
            "If the node with the volume no longer fits, the task waits until you move the volume.".into(),
        ),
        "privileged" | "cap_add" | "devices" | "pid" if !is_gone => {
            Some("Tasks get access to more of their node.".into())
        }
        _ => None,
    }
}

fn own_backup<'s>(spec: &'s ServiceSpec, volume: &str) -> Option<&'s BackupPolicy> {
    spec.volume_policies.iter().find(|policy| policy.volume == volume)?.backup.as_deref()
}

/// The volume's own backup, or else that of all the service's data.
fn backup<'s>(spec: &'s ServiceSpec, volume: &str) -> Option<&'s BackupPolicy> {
    let is_mounted = spec.named_volumes().any(|(_, mounted)| mounted.name == volume);
    own_backup(spec, volume).or(own_backup(spec, VolumePolicy::ALL_DATA).filter(|_| is_mounted))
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
    let mount = spec.task.container.mounts.iter().find(|mount| mount.target == target)?;
    // Configuration that is sent with each release.
    if mount.read_only && spec.task.container.has_copy_of(mount) {
        return None;
    }
    if let Some(path) = mount.host_path() {
        return Some(format!("host path {path}"));
    }
    match &mount.kind {
        MountKind::Volume(volume) if !volume.name.is_empty() => {
            Some(format!("volume {}/{}", volume.name, volume.subpath).trim_end_matches('/').to_owned())
        }
        MountKind::Volume(_) | MountKind::Bind { .. } | MountKind::Tmpfs { .. } => None,
    }
}
