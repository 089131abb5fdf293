//! The reasons to stop waiting for a service, and their messages.

use skep_client::Failure;
use skep_model::TaskErrorKind;
use skep_rest::{ReleaseStatus, Service, Task, UpdateFailure, UpdateStatus};

use super::advice::{fix, is_rotation, way_back};
use super::baseline::Baseline;
use super::tasks::{ended_badly, is_current, label, reason};

/// Why waiting for a service is useless, with the message to print.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// Its tasks keep failing.
    Failing(String),
    /// The update failed and was rolled back.
    RolledBack(String),
    /// The update or the rollback is paused.
    Paused(String),
    /// A user has paused it.
    Held(String),
}

impl Ending {
    /// The ending for an update that failed; `None` if it is running or succeeded.
    pub(super) fn of_update(
        service: &Service,
        update: &UpdateStatus,
        tasks: &[&Task],
        baseline: &Baseline,
    ) -> Option<Self> {
        let name = &service.spec.name;
        let back = way_back(service);
        let first = first_failure(name, update, tasks);
        let fix = fix(service, update.first_failure.as_ref().map(UpdateFailure::error_kind));
        match update.state.as_str() {
            _ if update.paused_by_user => Some(Self::Held(format!(
                "The update of {name} was paused by a user. To continue: skep service resume {name}"
            ))),
            "updating" if is_stopped(service) && !baseline.is_operating => Some(Self::Held(format!(
                "Service {name} was stopped during its update. To continue: skep start {name}"
            ))),
            "paused" if update.canary => Some(Self::Paused(format!(
                "The update of {name} is paused: {}\nTo decide now: skep service promote {name}, or skep service rollback {name}",
                update.message
            ))),
            "rollback_completed" if !baseline.is_rollback => Some(Self::RolledBack(format!(
                "The update of {name} was rolled back{first}\nThe service runs its previous spec again. More: skep why {name}"
            ))),
            "paused" => Some(Self::Paused(format!(
                "The update of {name} is paused{}{first}{}\nTo go back: {back}. To fix it: {fix}. \
                 More: skep why {name}",
                share(update),
                data_warning(service)
            ))),
            "rollback_paused" => Some(Self::Paused(format!(
                "The rollback of {name} is paused{}{first}\nTo fix it: {fix}. More: skep why {name}",
                share(update)
            ))),
            _ => None,
        }
    }

    /// The ending for a service whose `pre_start` step has failed.
    pub(super) fn of_steps(service: &Service) -> Option<Self> {
        let (name, steps) =
            (&service.spec.name, service.pre_start_status.as_ref().filter(|it| it.state == "failed")?);
        let output = steps
            .tasks
            .last()
            .map(|task| format!(" Its output: skep service logs {task}"))
            .unwrap_or_default();
        let next = if is_rotation(service) {
            "It still has the old secret. Run skep secret update again: with a correct content, or with --skip-pre-start."
        } else {
            "No task of its new version was started; deploy again to retry."
        };
        let text = format!("Service {name}: {}\n{next}{output}", steps.message);
        Some(if service.update_status.is_some() { Self::Paused(text) } else { Self::Failing(text) })
    }

    /// The ending that the state of the newest release gives, if any.
    pub(super) fn of_release(
        service: &Service,
        release: &ReleaseStatus,
        tasks: &[&Task],
        baseline: &Baseline,
    ) -> Option<Self> {
        match release.state.as_str() {
            "failed" => Some(Self::of_failure(service, release, tasks)),
            "waiting" if !baseline.follows_revision && !baseline.is_operating => {
                Self::of_dependency(service, tasks)
            }
            _ => None,
        }
    }

    /// The ending for a release that has failed without an update, as a first one does.
    fn of_failure(service: &Service, release: &ReleaseStatus, tasks: &[&Task]) -> Self {
        let failed = tasks.iter().filter(|task| ended_badly(task) && is_current(service, task));
        match failed.max_by_key(|task| &task.created_at) {
            Some(task) => Self::of_task(service, task),
            None => Self::Failing(format!(
                "Service {0} has failed: {1}\nMore: skep why {0}",
                service.spec.name, release.error
            )),
        }
    }

    /// The ending for a deployment whose service somebody has stopped since, before its release was proven.
    pub(super) fn of_stop(service: &Service, baseline: &Baseline) -> Option<Self> {
        let name = &service.spec.name;
        let is_unproven = matches!(service.release_status.as_ref()?.state.as_str(), "waiting" | "idle");
        let is_deployment = baseline.follows_revision && !baseline.is_rollback;
        (is_deployment && is_unproven && is_stopped(service) && !baseline.stopped.contains(&service.id)).then(
            || {
                Self::Held(format!(
                    "Service {name} was stopped during its update. To continue: skep start {name}"
                ))
            },
        )
    }

    /// The ending for a release that cannot start, because it came with one of another service that was rolled back.
    fn of_dependency(service: &Service, tasks: &[&Task]) -> Option<Self> {
        let held = tasks.iter().find(|task| {
            matches!(task.desired_state.as_str(), "ready" | "running")
                && is_current(service, task)
                && task.status.error_kind() == Some(TaskErrorKind::DependencyRolledBack)
        })?;
        let name = &service.spec.name;
        Some(Self::Paused(format!(
            "The update of {name} is {}.\nTo change the version that runs, first take it back too: skep service rollback {name}",
            held.status.err
        )))
    }

    pub(super) fn is_by_user(&self) -> bool {
        matches!(self, Self::Held(_))
    }

    /// The ending for a service whose task has failed too often.
    pub(super) fn of_task(service: &Service, task: &Task) -> Self {
        let name = &service.spec.name;
        let lines = task.status.container_status.as_ref().map_or(&[][..], |container| &container.log_tail);
        let fix = fix(service, task.status.error_kind());
        let way_out = if service.proven_spec.is_some() {
            format!("To go back: {}", way_back(service))
        } else {
            format!("To remove it: skep service rm {name}")
        };
        Self::Failing(format!(
            "Service {name} does not start: task {name}.{} {}: {}{}\nThe service is kept. To fix it: {fix}. {way_out}. \
             More: skep why {name}",
            label(task),
            task.status.state,
            reason(task),
            quoted(lines)
        ))
    }

    /// The word shown for the service in the progress display.
    pub(super) fn phase(&self) -> &'static str {
        match self {
            Self::Failing(_) => "failing",
            Self::RolledBack(_) => "rolled back",
            Self::Paused(_) | Self::Held(_) => "paused",
        }
    }
}

impl From<Ending> for Failure {
    fn from(ending: Ending) -> Self {
        match ending {
            Ending::Failing(text) => Self::NotConverged(text),
            Ending::RolledBack(text) => Self::RolledBack(text),
            Ending::Paused(text) | Ending::Held(text) => Self::Paused(text),
        }
    }
}

pub(super) fn is_stopped(service: &Service) -> bool {
    service.spec.schedule.is_none()
        && service.spec.labels.iter().any(|it| it.contains_key(skep_model::STOPPED_LABEL))
        && service.service_status.is_some_and(|it| it.desired_tasks == 0)
}

/// Skep cannot know what a failed program has done to its data, but its operator may.
fn data_warning(service: &Service) -> String {
    if !service.release_status.as_ref().is_some_and(|release| release.opened_data) {
        return String::new();
    }
    format!(
        "\nThe new version had started on this service's data, and the old one returns to it. If the new one converts \
         data, check that: skep service logs {}",
        service.spec.name
    )
}

/// How many tasks failed; empty if unknown.
fn share(update: &UpdateStatus) -> String {
    match update.failures {
        failures if failures == 0 || update.slots == 0 => String::new(),
        failures => format!(" after failures in {failures} of {} tasks", update.slots),
    }
}

/// The task that failed first, with its error and last log lines. If no task failed, the update's own
/// message.
fn first_failure(service: &str, update: &UpdateStatus, tasks: &[&Task]) -> String {
    let Some(UpdateFailure { task_id, error, log_tail, .. }) = &update.first_failure else {
        return format!(": {}", update.message);
    };
    if task_id.is_empty() {
        return format!(": {error}");
    }
    let task = tasks.iter().find(|task| task.id == *task_id);
    let task = task.map_or_else(|| task_id.clone(), |task| format!("{service}.{} ({task_id})", label(task)));
    format!(": task {task} failed: {error}{}", quoted(log_tail))
}

pub(super) fn quoted(lines: &[String]) -> String {
    if lines.is_empty() {
        return String::new();
    }
    let lines: String = lines.iter().map(|line| format!("\n  | {line}")).collect();
    format!("\nIts last lines:{lines}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn update(state: &str) -> UpdateStatus {
        let first = UpdateFailure {
            task_id: "abc".into(),
            error: "task: non-zero exit (3)".into(),
            error_code: "non-zero-exit".into(),
            log_tail: vec!["no such thing".into()],
        };
        UpdateStatus {
            state: state.into(),
            slots: 4,
            failures: 1,
            first_failure: Some(first),
            ..UpdateStatus::default()
        }
    }

    fn ending(update: &UpdateStatus, baseline: &Baseline) -> Option<Ending> {
        let mut service = Service::default();
        service.spec.name = "web".into();
        let task = Task { id: "abc".into(), slot: 2, ..Task::default() };
        Ending::of_update(&service, update, &[&task], baseline)
    }

    #[test]
    fn a_stop_ends_the_wait_for_an_update() {
        let mut service = Service { service_status: Some(Default::default()), ..Service::default() };
        let update = UpdateStatus { state: "updating".into(), ..UpdateStatus::default() };
        assert_eq!(Ending::of_update(&service, &update, &[], &Baseline::default()), None);
        service.spec.labels = Some([(skep_model::STOPPED_LABEL.into(), "1".into())].into());
        assert!(Ending::of_update(&service, &update, &[], &Baseline::default()).unwrap().is_by_user());
    }

    #[test]
    fn the_first_failure_is_reported_with_what_to_do() {
        let Some(Ending::Paused(text)) = ending(&update("paused"), &Baseline::default()) else { panic!() };
        assert_eq!(
            text,
            "The update of web is paused after failures in 1 of 4 tasks: task web.2 (abc) failed: task: non-zero exit (3)\n\
             Its last lines:\n  | no such thing\nTo go back: skep service rollback web. To fix it: skep service update --image \
             IMAGE web (or another flag). More: skep why web"
        );
        let Some(Ending::Paused(text)) = ending(&update("rollback_paused"), &Baseline::default()) else {
            panic!()
        };
        assert!(text.starts_with("The rollback of web is paused") && !text.contains("go back"), "{text}");
    }

    #[test]
    fn a_rollback_is_a_failure_unless_it_was_asked_for() {
        let done = update("rollback_completed");
        assert!(matches!(ending(&done, &Baseline::default()), Some(Ending::RolledBack(_))));
        let asked = Baseline { is_rollback: true, ..Baseline::default() };
        assert_eq!(ending(&done, &asked), None);
        assert!(matches!(ending(&update("rollback_paused"), &asked), Some(Ending::Paused(_))));
        for state in ["updating", "rollback_started", "completed"] {
            assert_eq!(ending(&update(state), &Baseline::default()), None, "{state}");
        }
    }

    #[test]
    fn without_a_failed_task_the_update_says_why() {
        let update = UpdateStatus {
            state: "rollback_completed".into(),
            message: "rollback completed".into(),
            ..UpdateStatus::default()
        };
        let Some(Ending::RolledBack(text)) = ending(&update, &Baseline::default()) else { panic!() };
        assert!(text.starts_with("The update of web was rolled back: rollback completed\n"), "{text}");
    }
}
