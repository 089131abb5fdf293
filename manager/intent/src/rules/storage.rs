//! What a service's spec does not show about its data. A deployment warns of it, and every plan mentions it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    BindingRule, DOCKER_SOCKETS, Mount, MountKind, MountRole, Service, UpdateOrder, Volume, directory_volume,
};
use skep_plan::{data_prevents_overlap, fit_together, user_of};
use skep_store::View;

use crate::project::ProjectPath;
use crate::{Finding, FindingCode};

/// The named volumes that its first slot writes.
pub fn written_volumes(service: &Service) -> BTreeSet<String> {
    let all = service.spec.slot_volumes(service.id, 1).into_iter();
    all.filter(|own| own.binds && own.writes && !service.spec.mode.is_global()).map(|own| own.name).collect()
}

/// The backups that have nowhere to go.
pub fn missing_targets(view: &View, service: &Service) -> Vec<Finding> {
    let spec = &service.spec;
    let of_volumes = written_volumes(service).into_iter().map(|name| {
        let policy = spec.volume_policy(service.id, 1, &name);
        (format!("Volume {name}"), policy)
    });
    let all =
        of_volumes.chain((!spec.mode.is_global()).then(|| ("It".to_owned(), spec.policy_for_all_data())));
    let findings = all.filter_map(|(what, policy)| {
        view.backup_target(&policy?.backup.as_ref()?.target).is_none().then(|| {
            let text =
                format!("{what} gets no backups until its target exists: see \"skep backup target add\".");
            Finding::new(FindingCode::UnprotectedData, &spec.name, text)
        })
    });
    findings.collect()
}

/// The mounts about which a service with a `backup` has to say whether they are saved.
pub(crate) fn undecided_mounts(service: &Service) -> Vec<Finding> {
    let finding = |mount: &Mount| {
        let (place, target) = (mount.place().unwrap_or_default(), &mount.target);
        let text = match mount.bind_source() {
            _ if service.spec.mode.is_global() => format!(
                "It has other data at {target} on each node, which no backup can cover. To accept that, add \"backup_exclude: \
                 [{target}]\" or \"backup: none\" to its x-skep."
            ),
            Some(_) => format!(
                "Its backup would leave out the host's path {place}, which may be huge. Add \"backup_include: \
                 [{target}]\" or \"backup_exclude: [{target}]\" to its x-skep."
            ),
            None => format!(
                "Its backup cannot cover {place}, which is no plain volume. To accept that, add \"backup_exclude: [{target}]\" to its \
                 x-skep."
            ),
        };
        Finding::new(FindingCode::UnsavedData, &service.spec.name, text)
    };
    service.spec.undecided_mounts().map(finding).collect()
}

/// The single files that a service's `backup` should cover, and cannot: among the paths of its project, and `on_hosts`.
pub(crate) fn unsaved_files(service: &Service, paths: &[ProjectPath], on_hosts: &[String]) -> Vec<Finding> {
    let spec = &service.spec;
    let is_file = |mount: &&Mount| {
        let is_it =
            |own: &&ProjectPath| own.path.service == spec.name && own.path.mount.target == mount.target;
        spec.policy_for_all_data().is_some()
            && !spec.mode.is_global()
            && mount.bind_source().is_some_and(|source| {
                on_hosts.iter().any(|file| file == source)
                    || paths.iter().find(is_it).is_some_and(|own| own.empty.is_file)
            })
    };
    let finding = |mount: &Mount| {
        let text = format!(
            "Its backup cannot cover {}, which is a single file. Mount its directory instead, add :ro if it is only read, or add \
             \"backup_exclude: [{}]\" to its x-skep.",
            mount.place().unwrap_or_default(),
            mount.target
        );
        Finding::new(FindingCode::UnsavedData, &spec.name, text)
    };
    spec.mounts_to_save().filter(is_file).map(finding).collect()
}

/// The directories that have left their checkout as data, so that its files no longer reach the task.
pub(crate) fn moved_originals(view: &View, service: &Service) -> Vec<Finding> {
    let spec = &service.spec;
    let findings = spec.task.container.project_files.iter().filter_map(|file| {
        let record = view.slot_volume(&spec.name, 1, &directory_volume(&file.source))?;
        let has_moved =
            record.data.is_known() && Some(record.node) != file.node && user_of(view, record).is_some();
        let text = format!(
            "It has {} on {}, where that has moved as data. Edit it there, or add :ro to have it sent.",
            file.source, record.hostname
        );
        has_moved.then(|| Finding::new(FindingCode::UnsentPath, &spec.name, text))
    });
    findings.collect()
}

/// What follows from the anonymous volumes that the service has written, which may come from its image.
pub fn written_anonymous(view: &View, service: &Service) -> Vec<Finding> {
    let (spec, mut findings) = (&service.spec, Vec::new());
    let mut add = |code, text: String| findings.push(Finding::new(code, &spec.name, text));
    let records =
        view.anonymous_volumes_of_service(&spec.name).filter(|record| user_of(view, record).is_some());
    let by_target: BTreeMap<&String, &Arc<Volume>> = records.map(|record| (&record.target, record)).collect();
    let asks_for_overlap = !spec.has_default_order()
        && spec.update.is_some_and(|update| update.order == UpdateOrder::StartFirst);
    for (target, record) in by_target {
        let Volume { name, hostname, node, .. } = &**record;
        if spec
            .task
            .container
            .project_files
            .iter()
            .any(|file| file.target == *target && file.node != Some(*node))
        {
            let text = format!(
                "It has written to its copy at {target}, and keeps those changes. Where the project has changed the same file, \
                 the task's goes to set-aside/ in volume {name} on {hostname}."
            );
            add(FindingCode::DataPlace, text);
        }
        if asks_for_overlap && data_prevents_overlap(view, service) {
            let text = format!(
                "It has data at {target}, so an old task stops before the new one starts. To say so, set order: stop-first. \
                 If that is only a cache, list it under x-skep.disposable."
            );
            add(FindingCode::IgnoredSetting, text);
        } else if asks_for_overlap && spec.keeps_anonymous_volumes() {
            let text =
                format!("Its canary and the old task write to the volume at {target} at the same time.");
            add(FindingCode::SharedData, text);
        }
    }
    findings
}

/// The paths of the host that a service with automatic failover needs on other nodes too.
pub fn needed_for_failover(service: &Service) -> Vec<Finding> {
    let spec = &service.spec;
    if !spec.is_leased() {
        return Vec::new();
    }
    let mounts = spec.task.container.mounts.iter().filter(|mount| !spec.task.container.has_copy_of(mount));
    let paths = mounts.filter_map(|mount| match &mount.kind {
        MountKind::Bind { source, .. } if !DOCKER_SOCKETS.contains(&source.as_str()) => Some(source),
        MountKind::Volume(volume) if volume.is_directory() => volume.options.get("device"),
        _ => None,
    });
    let finding = |path| {
        let text = format!(
            "A failover does not take {path} along. Make sure that the other nodes have that path, or use a volume."
        );
        Finding::new(FindingCode::UnprotectedData, &spec.name, text)
    };
    paths.map(finding).collect()
}

/// The volumes and paths of which several with the same name will exist.
pub fn separate(view: &View, service: &Service) -> Vec<Finding> {
    let mounts = |service: &Service, slot| service.spec.data_mounts(service.id, slot, &service.spec);
    let (spec, second, mut texts) = (&service.spec, mounts(service, 2), Vec::new());
    if spec.mode.replicas() > Some(1) {
        let paths = |slot, role| spec.writable_paths(service.id, slot, spec, role);
        for role in [MountRole::ProjectPath, MountRole::HostPath] {
            let shared = paths(1, role).into_iter().filter(|path| paths(2, role).contains(path));
            texts.extend(shared.map(|path| {
                format!(
                    "Replicas on different nodes do not share {path}, unless it is on a shared file system."
                )
            }));
        }
    }
    for mount in mounts(service, 1) {
        if mount.binding != BindingRule::Always || spec.mode.is_global() {
            continue;
        }
        let name = &mount.name;
        if spec.mode.replicas() > Some(1) && second.contains(&mount) && !spec.keeps_replicas_together() {
            texts.push(format!(
                "Replicas on different nodes each get their own volume {name}: they do not share its files."
            ));
        }
        let stack = view.stack_services(spec.stack().unwrap_or_default());
        let mut others =
            stack.iter().filter(|other| other.id != service.id && mounts(other, 1).contains(&mount));
        if let Some(apart) = others.find(|other| !fit_together(view, &[spec, &other.spec])) {
            texts.push(format!(
                "No node can run it beside {}, so each gets its own volume {name}.",
                apart.spec.name
            ));
        }
    }
    texts.into_iter().map(|text| Finding::new(FindingCode::SplitData, &spec.name, text)).collect()
}
