//! Decides whether a task gets the original of a project file or the copy in its release.

use skep_model::{
    Mount, ProjectFile, ReleaseCause, RevisionCause, Service, ServiceSpec, Task, directory_volume,
};
use skep_store::View;

use super::slot::Slot;

/// The files of which the task gets copies. It gets an original on the node that has it, unless a later deployment had found
/// that changed when the task was made: a rollback must bring the old content back.
pub fn copied_files<'v>(view: &'v View, task: &Task) -> Vec<&'v ProjectFile> {
    let Some(spec) = view.task_spec(task) else { return Vec::new() };
    let container = &spec.task.container;
    let goes_back = |file: &ProjectFile, mount: &Mount| {
        deployed_before(view, task).is_some_and(|later| is_undone(spec, later, file, mount))
    };
    let is_here = |file: &ProjectFile, mount: &Mount| {
        let record = || Slot::of_task(view, task)?.record(&directory_volume(&file.source));
        file.node == task.node
            || (spec.keeps_original(mount)
                && record().is_some_and(|record| Some(record.node) == task.node && record.data.is_known()))
    };
    let is_copied =
        |file: &&ProjectFile| match container.mounts.iter().find(|mount| mount.target == file.target) {
            Some(mount) => file.is_copy_of(mount) && (!is_here(file, mount) || goes_back(file, mount)),
            None => file.node.is_none(),
        };
    container.project_files.iter().filter(is_copied).collect()
}

/// Whether a task of `spec` must not see what a `later` deployment has found in the original. Where the program saves files, that
/// would take them back in time. So such a directory goes back only if the deployment has changed nothing else.
fn is_undone(spec: &ServiceSpec, later: &ServiceSpec, file: &ProjectFile, mount: &Mount) -> bool {
    let theirs = &later.task.container.project_files;
    let is_only_change = || {
        let mut task = spec.task.clone();
        task.container.project_files.clone_from(theirs);
        task == later.task
    };
    theirs.iter().any(|deployed| deployed.target == file.target && deployed.digest != file.digest)
        && (!spec.keeps_original(mount) || ProjectFile::is_only_read_at(&mount.target) || is_only_change())
}

/// The spec that the last deployment before the task's creation has given its service.
fn deployed_before<'v>(view: &'v View, task: &Task) -> Option<&'v ServiceSpec> {
    let spec = &view.owner(task.service)?.spec;
    let mut revisions = view.stack_revisions(spec.stack()?);
    let record = revisions.rfind(|revision| {
        revision.cause == RevisionCause::Deployment && revision.at <= task.meta.created_at
    })?;
    let recorded = record.service(&spec.name)?;
    Some(&view.release(recorded.id, recorded.spec_version)?.spec)
}

/// Whether a rollback has to replace the tasks of this spec version although it returns to their spec. That is so if they have outlived
/// a deployment which found their originals edited.
pub(crate) fn shows_undone_edit(view: &View, service: &Service, version: u64) -> bool {
    let container = &service.spec.task.container;
    let is_rollback = service.releases.wanted.cause == ReleaseCause::Rollback;
    if !is_rollback || container.project_files.is_empty() || !container.only_reads_mounts() {
        return false;
    }
    // The spec does not show an image's VOLUME.
    if view.anonymous_volumes_of_service(&service.spec.name).next().is_some() {
        return false;
    }
    let mut revisions = service.spec.stack().into_iter().flat_map(|stack| view.stack_revisions(stack));
    let deployment = revisions.rfind(|revision| revision.cause == RevisionCause::Deployment);
    let recorded = deployment.and_then(|revision| revision.service(&service.spec.name));
    let undone = recorded
        .filter(|recorded| recorded.spec_version > version)
        .and_then(|recorded| view.release(recorded.id, recorded.spec_version));
    let mut edited = undone.into_iter().flat_map(|release| &release.spec.task.container.project_files);
    edited.any(|new| {
        container
            .project_files
            .iter()
            .any(|old| old.node.is_some() && old.source == new.source && old.digest != new.digest)
    })
}
