//! Invariant: a node never restarts a task whose end managers have stored. They may have given its data to another.

use skep_executor::fake::FakeEvent;
use skep_model::{Task, TaskState};
use skep_store::View;

use crate::programs::Programs;

/// `view` is from before the last step.
pub(super) fn check(programs: &Programs, view: &View) -> Result<(), String> {
    let started = programs.events.iter().filter(|(event, _)| *event == FakeEvent::Started);
    let has_ended = |task: &Task| {
        matches!(task.status.state, TaskState::Complete | TaskState::Failed)
            && task.status.container.is_some()
    };
    match started.filter_map(|(_, task)| view.task(task.id)).find(|task| has_ended(task)) {
        Some(task) => {
            Err(format!("task {} was started again, although it is {}", task.id, task.status.state))
        }
        None => Ok(()),
    }
}
