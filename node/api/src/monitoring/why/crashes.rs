//! Recognises a crash loop, and a loop of clean exits.

use std::time::Duration;

use skep_model::{RestartCondition, Service, Task, TaskState, TaskStatus, Timestamp};
use skep_store::View;

/// How long a failed task counts against its service.
const FAILURE_COUNTS: Duration = Duration::from_secs(60);

/// Why the service's tasks keep failing. Such a service would look healthy each time that its tasks start again.
pub(crate) fn crashes(view: &View, service: &Service, state: &str, now: Timestamp) -> Option<String> {
    let needed = match state {
        "waiting" | "failing" => 1,
        "ok" | "rolled back" if !service.spec.mode.is_job() => 2,
        _ => return None,
    };
    let failed = view.failed_tasks(service.id).filter(|task| {
        task.spec_version == service.spec_version && now.since(task.status.at) < FAILURE_COUNTS
    });
    let failed: Vec<_> = failed.collect();
    let last = &failed.iter().max_by_key(|task| task.status.at).filter(|_| failed.len() >= needed)?.status;
    Some(failure(last))
}

/// A failed task's error, with the last line that it wrote.
pub(crate) fn failure(status: &TaskStatus) -> String {
    let error = status.error.strip_prefix("task: ").unwrap_or(&status.error);
    match status.container.as_ref().and_then(|container| container.log_tail.last()) {
        Some(line) => format!("{error}; its last line: {line}"),
        None => error.to_owned(),
    }
}

/// Says so if the service's program ends well and is started again, which is seldom meant.
pub(super) fn clean_exits(view: &View, service: &Service, now: Timestamp) -> Option<String> {
    let was_restarted = |task: &Task| {
        task.status.state == TaskState::Complete
            && task.spec_version == service.spec_version
            && task.dismissed.as_ref().is_some_and(|it| it.at >= task.status.at)
            && now.since(task.status.at) < FAILURE_COUNTS
    };
    let restarts =
        !service.spec.mode.is_job() && service.spec.task.restart.condition == RestartCondition::Any;
    (restarts && view.service_tasks(service.id).any(|task| was_restarted(task))).then(|| {
        "its program exits with code 0 and is started again: to run it once, set restart: \"no\" (--restart-condition none)".into()
    })
}
