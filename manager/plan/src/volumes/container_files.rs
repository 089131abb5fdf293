//! Decides whether a task goes on with the files that an earlier container has outside its mounts, as a restarted one does in Compose.

use skep_model::{ReleaseCause, ServiceSpec, Task, TaskId};
use skep_store::View;

use crate::rollout::update::is_interchangeable;
use crate::tasks::slots::in_same_slot;

/// See [`skep_model::TaskData::restarts`]. `skep restart` stays in the release, and `skep up --force-recreate` does not.
pub(super) fn restarted_tasks(view: &View, task: &Task) -> Vec<TaskId> {
    let spec = view.task_spec(task).filter(|spec| spec.conventions().keeps_container_files);
    let Some((spec, service)) = spec.zip(view.service(task.service)) else { return Vec::new() };
    let is_restart =
        service.releases.at(task.spec_version).is_some_and(|release| release.cause == ReleaseCause::Restart);
    let has_same_release = |other: &Task| {
        other.spec_version == task.spec_version
            || view.task_spec(other).is_some_and(|theirs| {
                let mut theirs = ServiceSpec::clone(theirs);
                if is_restart {
                    theirs.task.force_update = spec.task.force_update;
                }
                is_interchangeable(&theirs, spec)
            })
    };
    let earlier = in_same_slot(view, task)
        .filter(|other| other.node == task.node && other.meta.created_at < task.meta.created_at);
    earlier.filter(|other| has_same_release(other)).map(|other| other.id).collect()
}
