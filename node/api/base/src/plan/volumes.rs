//! What a plan says about the data of services.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_manager::{data_prevents_overlap, fit_together, is_host_path, user_of};
use skep_model::{
    BindingRule, DOCKER_SOCKETS, KEEP_DATA_LABEL, Mount, MountKind, MountRole, Service, UpdateOrder, Volume,
};
use skep_rest::PlanStep;
use skep_store::View;

/// Notes the volumes that the service writes and that exist only once, and backups that have nowhere to go.
pub(super) fn describe(view: &View, service: &Service, step: &mut PlanStep) {
    let spec = &service.spec;
    step.notes.extend(
        project_files(view, service).into_iter().chain(places(service)).chain(separate(view, service)),
    );
    step.notes.extend(written_anonymous(view, service));
    step.notes.extend(needed_for_failover(service));
    for name in written_volumes(service) {
        let policy = spec.volume_policy(service.id, 1, &name);
        let backup = spec.backup_policy(service.id, 1, &name);
        if backup.is_none() && policy.is_none_or(|policy| policy.copies == 0) {
            step.notes
                .push(format!("Volume {name} has neither backups nor copies: it is lost with its node."));
        }
    }
    step.notes.extend(missing_targets(view, service));
}

/// A sentence for each volume of the service whose backups have nowhere to go.
pub(super) fn missing_targets(view: &View, service: &Service) -> Vec<String> {
    let lacks_target = |name: &String| {
        let backup =
            service.spec.volume_policy(service.id, 1, name).and_then(|policy| policy.backup.as_ref());
        backup.is_some_and(|backup| view.backup_target(&backup.target).is_none())
    };
    let sentence = |name| {
        format!("Volume {name} gets no backups until its target exists: see \"skep backup target add\".")
    };
    let mut sentences: Vec<String> =
        written_volumes(service).into_iter().filter(lacks_target).map(sentence).collect();
    let of_service = service.spec.policy_for_all_data().and_then(|policy| policy.backup.as_ref());
    if of_service.is_some_and(|backup| view.backup_target(&backup.target).is_none()) {
        let name = &service.spec.name;
        sentences.push(format!(
            "Service {name} gets no backups until its target exists: see \"skep backup target add\"."
        ));
    }
    sentences
}

fn written_volumes(service: &Service) -> BTreeSet<String> {
    let all = service.spec.slot_volumes(service.id, 1).into_iter();
    all.filter(|it| it.binds && it.writes && !service.spec.mode.is_global()).map(|it| it.name).collect()
}

/// What is sent with the release, and the read-only paths of the project that are not.
fn project_files(view: &View, service: &Service) -> Vec<String> {
    let (spec, container) = (&service.spec, &service.spec.task.container);
    let sent = container.project_files.iter().map(|file| {
        let host = file.node.and_then(|id| view.node(id)).map(|node| &node.description.hostname);
        let live = host.map(|host| format!(" Tasks on {host} mount the original.")).unwrap_or_default();
        let kind = if container.may_write_copy(file) { "writable" } else { "read-only" };
        format!("{} is configuration: a {kind} copy is sent with the release.{live}", file.target)
    });
    let kept =
        container.mounts.iter().filter(|it| it.read_only && spec.role_of(it) == MountRole::ProjectPath);
    sent.chain(kept.map(|it| format!("{} is not sent: the task's node must have the path.", it.target)))
        .collect()
}

/// What is decided about the places for data that are no plain named volumes.
fn places(service: &Service) -> Vec<String> {
    let spec = &service.spec;
    let writable = spec.task.container.mounts.iter().filter(|mount| !mount.read_only);
    let notes = writable.filter_map(|mount| {
        let what = match (spec.role_of(mount), &mount.kind) {
            (MountRole::AnonymousVolume | MountRole::HostPath, _) if spec.mode.is_global() => {
                "is data once it is written: each node keeps its own"
            }
            _ if spec.mode.is_global() => return None,
            (MountRole::AnonymousVolume, _) => "is an anonymous volume: once it is written, the task stays with it",
            (MountRole::BoundVolume, _) => {
                "is a directory of the host: the task stays there, unless it is on a shared file system"
            }
            (MountRole::ProjectPath, _) => {
                "is data in the project, and is not sent: the task stays on the host where it writes to it"
            }
            (MountRole::HostPath, _) => {
                "is a path of the host: once it is written, the task stays there, but a drain or the loss of the host leaves it behind"
            }
            (MountRole::Unkept, MountKind::Volume(volume)) if volume.name.is_empty() => {
                "is an anonymous volume: each new task starts with an empty one"
            }
            (MountRole::Unkept, MountKind::Volume(volume)) if !volume.is_directory() => return None,
            (MountRole::Unkept, MountKind::Bind { source, .. }) if DOCKER_SOCKETS.contains(&source.as_str()) => return None,
            (MountRole::Unkept, MountKind::Volume(_) | MountKind::Bind { .. }) => {
                "is a path of the host: a task may leave it behind"
            }
            (MountRole::NamedVolume | MountRole::Configuration | MountRole::Unkept, _) => return None,
        };
        Some(format!("{} {what}.", mount.target))
    });
    notes.collect()
}

/// Notes the anonymous volumes that the service has written, which may come from its image, and what follows from them.
pub(super) fn written_anonymous(view: &View, service: &Service) -> Vec<String> {
    let (spec, mut notes) = (&service.spec, Vec::new());
    let records =
        view.anonymous_volumes_of_service(&spec.name).filter(|record| user_of(view, record).is_some());
    let by_target: BTreeMap<&String, &Arc<Volume>> = records.map(|record| (&record.target, record)).collect();
    let asks_for_overlap = spec.update.is_some_and(|update| update.order == UpdateOrder::StartFirst);
    for (target, Volume { name, hostname, node, .. }) in
        by_target.into_iter().map(|(target, it)| (target, &**it))
    {
        if spec
            .task
            .container
            .project_files
            .iter()
            .any(|file| file.target == *target && file.node != Some(*node))
        {
            notes.push(format!(
                "It has written to its copy at {target}, and keeps those changes. Where the project has changed the same file, \
                 the task's goes to set-aside/ in volume {name} on {hostname}."
            ));
        }
        if asks_for_overlap && data_prevents_overlap(view, service) {
            notes.push(format!(
                "It has data at {target}, so an old task stops before the new one starts. To say so, set order: stop-first. \
                 If that is only a cache, set {KEEP_DATA_LABEL}: \"false\" in deploy.labels."
            ));
        } else if asks_for_overlap && spec.keeps_anonymous_volumes() {
            notes.push(format!(
                "Its canary and the old task write to the volume at {target} at the same time."
            ));
        }
    }
    notes
}

/// Notes the paths of the host that a service with automatic failover needs on other nodes too.
pub(super) fn needed_for_failover(service: &Service) -> Vec<String> {
    let spec = &service.spec;
    if !spec.is_leased() {
        return Vec::new();
    }
    let mounts =
        spec.task.container.mounts.iter().filter(|mount| spec.role_of(mount) != MountRole::Configuration);
    let paths = mounts.filter_map(|mount| match &mount.kind {
        MountKind::Bind { source, .. } if !DOCKER_SOCKETS.contains(&source.as_str()) => Some(source),
        MountKind::Volume(volume) if volume.is_directory() => volume.options.get("device"),
        _ => None,
    });
    let note = |path| {
        format!(
            "A failover does not take {path} along. Make sure that the other nodes have that path, or use a volume."
        )
    };
    paths.map(note).collect()
}

/// Notes the volumes of which several with the same name will exist.
pub(super) fn separate(view: &View, service: &Service) -> Vec<String> {
    let mounts = |service: &Service, slot| service.spec.data_mounts(service.id, slot, &service.spec);
    let (spec, second, mut notes) = (&service.spec, mounts(service, 2), Vec::new());
    if spec.mode.replicas() > Some(1) {
        let paths = |slot, role| spec.writable_paths(service.id, slot, spec, role);
        for role in [MountRole::ProjectPath, MountRole::HostPath] {
            let shared = paths(1, role).into_iter().filter(|path| paths(2, role).contains(path));
            notes.extend(shared.map(|path| {
                format!(
                    "Replicas on different nodes do not share {path}, unless it is on a shared file system."
                )
            }));
        }
    }
    for mount in mounts(service, 1)
        .into_iter()
        .filter(|it| it.binding == BindingRule::Always && !spec.mode.is_global())
    {
        let name = &mount.name;
        if spec.mode.replicas() > Some(1) && second.contains(&mount) {
            notes.push(format!(
                "Replicas on different nodes each get their own volume {name}: they do not share its files."
            ));
        }
        let stack = view.stack_services(spec.stack().unwrap_or_default());
        let mut others = stack.iter().filter(|it| it.id != service.id && mounts(it, 1).contains(&mount));
        let apart = others.find(|it| !fit_together(view, &[spec, &it.spec]));
        notes.extend(apart.map(|it| {
            format!("No node can run it beside {}, so each gets its own volume {name}.", it.spec.name)
        }));
    }
    notes
}

/// The data that a change of a stack takes from its tasks, by the service's name. A named volume needs no word if its service
/// is removed or scaled down: the name leads back to it.
pub(super) fn abandoned(before: &View, after: &View, counts: fn(&Volume) -> bool) -> Vec<(String, String)> {
    let is_left = |record: &&Arc<Volume>| {
        let is_mounted = || {
            let mounts = |it: &Arc<Service>| it.spec.data_mounts(it.id, record.slot, &it.spec);
            after.services().flat_map(mounts).any(|mount| mount.name == record.name)
        };
        // After `skep down`, an anonymous volume waits for its service, which may come back with another mount or mode.
        let is_awaited = || {
            !record.target.is_empty()
                && record.data.is_known()
                && before.service_named(&record.service).is_none()
                && after.service_named(&record.service).is_some()
                && !is_mounted()
        };
        let is_declared_as_volume = || {
            let mounts = after
                .service_named(&record.service)
                .into_iter()
                .flat_map(|it| &it.spec.task.container.mounts);
            mounts
                .filter(|it| it.bind_source().is_none())
                .filter_map(Mount::host_path)
                .any(|path| path == record.directory)
        };
        counts(record)
            && !is_declared_as_volume()
            && (user_of(before, record).is_some() || is_host_path(before, record) || is_awaited())
            && !is_host_path(after, record)
            && user_of(after, record).is_none_or(|it| it.pruned.is_some())
            && (!record.target.is_empty()
                || (after.service_named(&record.service).is_some_and(|it| it.pruned.is_none())
                    && !is_mounted()))
    };
    let said = before.data_records().filter(is_left).map(|it| {
        let Volume { service, name, hostname, directory, target, .. } = &**it;
        let (place, advice) = match (target.is_empty(), directory.is_empty()) {
            (false, _) => (
                target.clone(),
                format!(
                    "; to use it, give it a name with \"skep volume rename {name} NAME\", and mount that"
                ),
            ),
            // Only the node knows whether the directory has moved along with its project.
            (true, false) => (format!("{directory}, unless you have moved or copied it"), String::new()),
            (true, true) => (format!("volume {name}"), String::new()),
        };
        let text = format!(
            "No task will see the data that {} has in {place}. It stays on {hostname}{advice}.",
            it.user_name()
        );
        (service.clone(), text)
    });
    said.collect()
}
