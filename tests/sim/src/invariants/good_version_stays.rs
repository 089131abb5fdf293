//! Invariant: a failing update with `start-first` never lowers the number of tasks that serve.

use std::sync::Arc;

use skep_model::{Availability, NodeState, Task, TaskState};
use skep_store::View;

use crate::owner::{BAD_IMAGE, SHOP};

/// Checks that no good task was told to stop between two states, other than because of its node.
pub(crate) fn check(before: &View, after: &View) -> Result<(), String> {
    let failing = |view: &View| {
        view.service_named(SHOP).filter(|it| it.spec.task.container.image == BAD_IMAGE).cloned()
    };
    let (Some(shop), Some(_)) = (failing(before), failing(after)) else { return Ok(()) };
    let is_good =
        |task: &Task| before.task_spec(task).is_some_and(|spec| spec.task.container.image != BAD_IMAGE);
    let serves = |task: &Task| task.is_wanted() && task.status.state == TaskState::Running && is_good(task);
    for task in before.service_tasks(shop.id).filter(|task| serves(task)) {
        let is_stopped = |now: &Arc<Task>| {
            !now.is_wanted() && !matches!(now.status.state, TaskState::Failed | TaskState::Complete)
        };
        let is_usable = |view: &View| {
            let node = task.node.and_then(|node| view.node(node));
            node.is_some_and(|it| {
                it.status.state != NodeState::Down && it.spec.availability != Availability::Drain
            })
        };
        if after.task(task.id).is_some_and(is_stopped)
            && is_usable(before)
            && is_usable(after)
            && !after.slot_tasks(shop.id, task.slot).any(|other| serves(other))
        {
            let why = after.task(task.id).and_then(|task| task.dismissed.clone());
            return Err(format!("task {} served, and is stopped for a bad release: {why:?}", task.id));
        }
    }
    Ok(())
}
