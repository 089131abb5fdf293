//! Sums up how a service is doing.

use skep_model::{
    CanaryState, RestartCondition, STOPPED_LABEL, Service, Ticks, Timestamp, UpdateState, UpdateStatus,
};
use skep_store::View;

use super::detect::problems;
use super::tasks::{TaskGroup, lost_node, task_counts, troubled_tasks};
use super::{Problem, Shortfall};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceState {
    Ok,
    Waiting,
    Failing,
    /// Scheduled runs did not start.
    Missed,
    Updating,
    Paused,
    RolledBack,
}

impl ServiceState {
    pub fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Waiting => "waiting",
            Self::Failing => "failing",
            Self::Missed => "missed",
            Self::Updating => "updating",
            Self::Paused => "paused",
            Self::RolledBack => "rolled back",
        }
    }
}

#[derive(Clone, Debug)]
pub struct ServiceHealth {
    pub state: ServiceState,
    /// How many tasks run, such as `1 of 2 tasks run`; empty if the cause says more without it.
    pub count: String,
    /// Why it is in this state; may be empty.
    pub cause: String,
    pub problems: Vec<Problem>,
    pub shortfall: Option<Shortfall>,
}

impl ServiceHealth {
    pub fn of(view: &View, service: &Service, now: Timestamp) -> Self {
        let problems = problems(view, service, now);
        let (state, count, cause) = match problems.first() {
            Some(problem @ Problem::NoEndpoint { .. }) => {
                (ServiceState::Waiting, String::new(), problem.to_string())
            }
            Some(problem @ Problem::StepFailed { .. }) => {
                (ServiceState::Failing, String::new(), problem.to_string())
            }
            None if service.is_finished() => {
                (ServiceState::Ok, String::new(), "it has run to its end".into())
            }
            None if service.spec.mode.replicas() == Some(0)
                && service.spec.labels.contains_key(STOPPED_LABEL) =>
            {
                let cause = format!("it is stopped until \"skep start {}\"", service.spec.name);
                (ServiceState::Ok, String::new(), cause)
            }
            first => between_runs(service, first).unwrap_or_else(|| of_tasks(view, service)),
        };
        let shortfall = Shortfall::of(view, service, &problems, now);
        let health = Self { state, count, cause, problems, shortfall };
        match health.crash() {
            Some(crash) if matches!(state, ServiceState::Ok | ServiceState::RolledBack) => {
                let cause = match crash {
                    Problem::NotRestarted { .. } => format!("it is not restarted: {crash}"),
                    Problem::OutOfMemory { .. } | Problem::Paused { .. } | Problem::Unhealthy { .. } => {
                        crash.to_string()
                    }
                    _ => format!("its tasks keep crashing: {crash}"),
                };
                Self { state: ServiceState::Failing, count: String::new(), cause, ..health }
            }
            Some(_) => Self { state: ServiceState::Failing, ..health },
            // A task that is stopping still counts as running.
            None if state == ServiceState::Ok && health.shortfall.is_some() => {
                Self { state: ServiceState::Waiting, ..health }
            }
            None if state == ServiceState::Updating
                && health.shortfall.as_ref().is_some_and(Shortfall::is_outage) =>
            {
                Self { cause: format!("it is down; {}", health.cause), ..health }
            }
            None => health,
        }
    }

    /// The count and the cause in one sentence.
    pub fn summary(&self) -> String {
        let separator = if self.count.is_empty() || self.cause.is_empty() { "" } else { "; " };
        format!("{}{separator}{}", self.count, self.cause)
    }

    /// The problems that neither the state nor its cause tells of.
    pub fn other_problems(&self) -> impl Iterator<Item = &Problem> {
        self.problems.iter().filter(|problem| {
            matches!(
                problem,
                Problem::DataLeftBehind { .. } | Problem::RestartLoop | Problem::Outdated { .. }
            )
        })
    }

    /// The problem of tasks that have failed, unless an update has judged them.
    pub fn crash(&self) -> Option<&Problem> {
        let is_judged = matches!(self.state, ServiceState::Updating | ServiceState::Paused);
        self.problems.iter().find(|problem| {
            !is_judged
                && matches!(
                    problem,
                    Problem::Crashing { .. }
                        | Problem::Rejected { .. }
                        | Problem::NotRestarted { .. }
                        | Problem::OutOfMemory { .. }
                        | Problem::Paused { .. }
                        | Problem::Unhealthy { .. }
                )
        })
    }
}

/// The state, count and cause of a job that has no run at the moment; none for any other service.
fn between_runs(service: &Service, problem: Option<&Problem>) -> Option<(ServiceState, String, String)> {
    if !service.is_between_runs() {
        return None;
    }
    let runs = service.runs.as_ref()?;
    let ticks = service.schedule().and_then(|schedule| Ticks::of(schedule).ok());
    let next =
        ticks.map(|ticks| format!("; the next run is at {}", ticks.shown(runs.next_at))).unwrap_or_default();
    let (state, what) = match (problem, runs.last_run()) {
        (Some(problem @ Problem::RunFailed { run }), _) => {
            (ServiceState::Failing, format!("run {} failed: {problem}", run.run))
        }
        (Some(problem @ Problem::RunsMissed { runs }), _) => (
            ServiceState::Missed,
            format!("{} of its scheduled runs did not start, because {problem}", runs.ticks),
        ),
        (_, Some(record)) => (ServiceState::Ok, format!("run {} {}", record.run, record.result)),
        (_, None) => (ServiceState::Ok, "it has not run yet".to_owned()),
    };
    Some((state, String::new(), format!("{what}{next}")))
}

/// The state, count and cause, as the service's tasks and its update show them.
fn of_tasks(view: &View, service: &Service) -> (ServiceState, String, String) {
    let (done, wanted) = task_counts(view, service);
    let groups = troubled_tasks(view, service);
    let is_done = service.spec.task.restart.condition != RestartCondition::Any
        && !service.spec.mode.is_job()
        && u64::from(view.task_counts(service.id).complete) >= wanted.max(1);
    let done = if is_done { wanted } else { done };
    let may_run = |task| lost_node(view, task).is_some_and(|node| node.may_be_up());
    let what = if is_done || service.spec.mode.is_job() {
        "tasks are complete"
    } else if done < wanted && view.wanted_tasks(service.id).any(|task| may_run(task)) {
        "tasks are known to run"
    } else {
        "tasks run"
    };
    let update = service.update.as_deref().filter(|update| update.state != UpdateState::Completed);
    let (state, cause) = match (update, groups.first()) {
        (Some(update), _) => of_update(update, done >= wanted, &groups),
        (None, None) => {
            (if done >= wanted { ServiceState::Ok } else { ServiceState::Waiting }, String::new())
        }
        (None, Some(group)) if done >= wanted => (ServiceState::Ok, format!("before: {group}")),
        (None, Some(group)) if group.newest.status.state.is_ended() => {
            (ServiceState::Failing, group.to_string())
        }
        (None, Some(group)) => (ServiceState::Waiting, group.to_string()),
    };
    (state, format!("{done} of {wanted} {what}"), cause)
}

fn of_update(update: &UpdateStatus, is_full: bool, groups: &[TaskGroup<'_>]) -> (ServiceState, String) {
    if update.is_trial() && !(update.held && update.canary == CanaryState::Trying) {
        return (
            if update.held { ServiceState::Paused } else { ServiceState::Updating },
            update.message.to_string(),
        );
    }
    if update.held {
        return (ServiceState::Paused, "a user has paused the update".into());
    }
    let state = match update.state {
        UpdateState::Paused | UpdateState::RollbackPaused => ServiceState::Paused,
        // A rollback that a user has asked for needs no attention once it is done.
        UpdateState::RollbackCompleted if is_full && update.first_failure.is_none() => ServiceState::Ok,
        UpdateState::RollbackCompleted => ServiceState::RolledBack,
        _ => ServiceState::Updating,
    };
    // While the new task waits for a node, the old one keeps running.
    let holds_up = |group: &&TaskGroup<'_>| {
        let status = &group.newest.status;
        update.state.is_running() && status.error.is_some() && !(is_full && status.state.is_ended())
    };
    let held_up = groups.iter().find(holds_up).map(|group| format!("; {group}")).unwrap_or_default();
    (state, format!("{}{held_up}", update.message))
}
