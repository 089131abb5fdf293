//! Decides whether a task gets the original of a project file or the copy in its release.

use skep_model::{ProjectFile, RevisionCause, ServiceSpec, Task};
use skep_store::View;

/// The targets at which the task gets copies. It gets an original on the node that has it, unless a later deployment has
/// found that changed: a rollback must bring the old content back.
pub(super) fn copies(view: &View, task: &Task) -> Vec<String> {
    let Some(container) = view.task_spec(task).map(|spec| &spec.task.container) else { return Vec::new() };
    let is_outdated = |file: &ProjectFile| {
        let mut latest =
            last_deployed(view, task).into_iter().flat_map(|it| &it.task.container.project_files);
        latest.any(|it| it.target == file.target && it.digest != file.digest)
    };
    let is_copied = |file: &&ProjectFile| match container.mounts.iter().find(|it| it.target == file.target) {
        Some(mount) => file.is_copy_of(mount) && (file.node != task.node || is_outdated(file)),
        None => file.node.is_none(),
    };
    container.project_files.iter().filter(is_copied).map(|file| file.target.clone()).collect()
}

fn last_deployed<'v>(view: &'v View, task: &Task) -> Option<&'v ServiceSpec> {
    let spec = &view.owner(task.service)?.spec;
    let record = view.stack_revisions(spec.stack()?).rfind(|it| it.cause == RevisionCause::Deployment)?;
    let recorded = record.service(&spec.name)?;
    Some(&view.release(recorded.id, recorded.spec_version)?.spec)
}
