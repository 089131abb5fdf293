//! What a plan says about the data of services.

use skep_manager::intent::Finding;
use skep_manager::intent::rules::storage;
use skep_model::{DOCKER_SOCKETS, MountKind, MountRole, Service};
use skep_rest::PlanStep;
use skep_store::View;

/// Notes the volumes that the service writes and that exist only once, and backups that have nowhere to go.
pub(super) fn describe(view: &View, service: &Service, step: &mut PlanStep) {
    let spec = &service.spec;
    let texts = |findings: Vec<Finding>| findings.into_iter().map(|finding| finding.consequence);
    step.notes.extend(project_files(view, service).into_iter().chain(places(service)));
    step.notes.extend(texts(storage::separate(view, service)));
    step.notes.extend(texts(storage::written_anonymous(view, service)));
    step.notes.extend(texts(storage::needed_for_failover(service)));
    for name in storage::written_volumes(service) {
        let policy = spec.volume_policy(service.id, 1, &name);
        let backup = spec.backup_policy(service.id, 1, &name);
        if backup.is_none() && policy.is_none_or(|policy| policy.copies == 0) {
            step.notes
                .push(format!("Volume {name} has neither backups nor copies: it is lost with its node."));
        }
    }
    step.notes.extend(texts(storage::missing_targets(view, service)));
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
            (MountRole::ProjectPath, _) if spec.keeps_original(mount) => {
                "is also data once its original changes: the task then stays with it, and a drain moves both"
            }
            (MountRole::ProjectPath, _) => {
                "is data in the project, and is not sent: the task stays with it, and a drain moves both"
            }
            (MountRole::HostPath, _) => {
                "is a path of the host: once it is written, the task stays there, and the node cannot be drained"
            }
            (MountRole::Unkept, _) if spec.is_disposable(&mount.target) => "is disposable: a task may leave it behind",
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
