//! Finds the deployments that would end a task in the middle of converting the data of the release before.

use skep_model::{ReleaseCause, Task};
use skep_plan::{Staleness, replaces_proven};

use super::change::ServiceChange;
use crate::{Finding, FindingCode};

/// Whoever rolls back, restarts or stops the service asks for the end of its task.
pub(super) fn finding(change: ServiceChange<'_>) -> Option<Finding> {
    let (old, new, view) = (change.old?, change.new?, change.before);
    // Only then are its tasks read, which the write would depend on.
    let is_on_its_way = old.has_open_update() && old.proven != old.spec_version;
    if !is_on_its_way || old.spec.task == new.spec.task || new.releases.wanted.cause != ReleaseCause::Update {
        return None;
    }
    let is_converting = |task: &Task| {
        task.is_overdue()
            && task.status.container.as_ref().is_some_and(|container| container.fills_new_data)
            && replaces_proven(view, task)
    };
    let (name, staleness) = (&new.spec.name, Staleness::new(change.after, new));
    let text = format!(
        "Its task is not ready yet and writes to its data, so this change may cut a conversion short. Read \"skep service logs \
         {name}\", then wait for the task or roll back."
    );
    let is_cut_short = view.wanted_tasks(old.id).any(|task| is_converting(task) && staleness.is_stale(task));
    is_cut_short.then(|| Finding::new(FindingCode::HalfConverted, name, text))
}
