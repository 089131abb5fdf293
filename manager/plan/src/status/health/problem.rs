//! What can be wrong with a service.

use std::fmt;
use std::time::Duration;

use skep_model::units::human_duration;
use skep_model::{
    Check, Finding, ReleaseCause, RunRecord, Service, TaskError, TaskMessageKind, TaskState, TaskStatus,
};
use skep_store::View;

use crate::rollout::release::way_back;

/// Something about a service that needs an operator's attention. It is shown as its cause.
#[derive(Clone, Debug, PartialEq)]
pub enum Problem {
    /// It has no virtual address or published port.
    NoEndpoint {
        error: String,
    },
    StepFailed {
        error: TaskError,
    },
    RunFailed {
        run: RunRecord,
    },
    /// Scheduled runs were missed or skipped.
    RunsMissed {
        runs: RunRecord,
    },
    /// An update or rollback has failed, and goes no further.
    UpdatePaused {
        message: String,
    },
    /// An update has failed, and was taken back.
    RolledBack {
        message: String,
    },
    /// `last` is the status of the task that failed last.
    Crashing {
        last: TaskStatus,
        /// The first failure of the series that managers still know; none if there is only one.
        first: Option<TaskStatus>,
        /// Set while the restart policy waits for its window to pass.
        next_attempt_in: Option<Duration>,
    },
    /// Nodes cannot create its containers.
    Rejected {
        last: TaskStatus,
    },
    /// A task has failed, or a server has ended, and its restart policy does not replace it.
    NotRestarted {
        last: TaskStatus,
    },
    NeverHealthy {
        task: TaskStatus,
        /// Whether it has replaced the last task of a release that worked.
        is_outage: bool,
    },
    /// A task has turned unhealthy, and keeps running because its restart policy would not replace it.
    Unhealthy {
        task: TaskStatus,
    },
    /// A task cannot start, and that will not pass by itself.
    Blocked {
        error: TaskError,
    },
    /// Its program ends well and is started again, which is seldom meant.
    RestartLoop,
    /// The kernel has killed processes of a task that keeps running.
    OutOfMemory {
        task: TaskStatus,
    },
    /// Somebody has paused the container of a task. It still gets its share of the connections.
    Paused {
        container: String,
        host: String,
    },
    DataLeftBehind {
        warning: String,
    },
    /// The update of a global service has skipped this node, whose disk is full.
    Outdated {
        host: String,
    },
}

impl Problem {
    /// Its name in metrics. It never changes.
    pub fn code(&self) -> &'static str {
        match self {
            Self::NoEndpoint { .. } => "no-endpoint",
            Self::StepFailed { .. } => "step-failed",
            Self::RunFailed { .. } => "run-failed",
            Self::RunsMissed { .. } => "runs-missed",
            Self::UpdatePaused { .. } => "update-paused",
            Self::RolledBack { .. } => "rolled-back",
            Self::Crashing { .. } => "crashing",
            Self::NotRestarted { .. } => "not-restarted",
            Self::NeverHealthy { .. } => "never-healthy",
            Self::Unhealthy { .. } => "unhealthy",
            Self::Blocked { .. } | Self::Rejected { .. } => "blocked",
            Self::RestartLoop => "restart-loop",
            Self::OutOfMemory { .. } => "out-of-memory",
            Self::Paused { .. } => "paused",
            Self::DataLeftBehind { .. } => "data-left-behind",
            Self::Outdated { .. } => "outdated",
        }
    }

    /// Whether it explains why tasks are missing.
    pub fn keeps_tasks_down(&self) -> bool {
        super::SHORTFALL_TOPICS.contains(&self.code())
    }

    /// The problem as `skep doctor` lists it. Only a failed scheduled run is a fault: no command has reported that.
    pub fn finding(&self, view: &View, service: &Service) -> Finding {
        let name = &service.spec.name;
        let is_fault = matches!(self, Self::RunFailed { .. }) && service.spec.schedule.is_some();
        let finding = if is_fault { Finding::fault } else { Finding::warning };
        let finding = finding(Check::Services, self.headline(name)).about(self.code());
        finding.cause(self.cause(view, service)).fix(self.fix(view, service)).at(name)
    }

    /// The record of a run has no output, so that comes from the first of its tasks that has failed.
    fn cause(&self, view: &View, service: &Service) -> String {
        let Self::RunFailed { run } = self else { return self.to_string() };
        let of_run = view.failed_tasks(service.id).filter(|task| task.meta.created_at >= run.started_at);
        match of_run.min_by_key(|task| task.status.at).and_then(|task| last_line(&task.status)) {
            Some(line) => format!("{self}; its last line: {line}"),
            None => self.to_string(),
        }
    }

    fn headline(&self, name: &str) -> String {
        match self {
            Self::NoEndpoint { .. } => format!("service {name} cannot be reached"),
            Self::StepFailed { .. } => format!("the new release of service {name} does not start"),
            Self::RunFailed { run } => format!("run {} of job {name} failed", run.run),
            Self::RunsMissed { runs } => {
                format!("job {name} has {} {} of its scheduled runs", runs.result, runs.ticks)
            }
            Self::UpdatePaused { .. } => format!("the update of service {name} has failed"),
            Self::RolledBack { .. } => format!("the last update of service {name} was rolled back"),
            Self::OutOfMemory { .. } => format!("service {name} runs out of memory"),
            Self::Crashing { first: None, .. } => format!("a task of service {name} has failed"),
            Self::NotRestarted { last } if last.state == TaskState::Complete => {
                format!("service {name} has exited, and is not restarted")
            }
            Self::Crashing { .. } => format!("tasks of service {name} keep failing"),
            Self::NotRestarted { .. } => format!("service {name} has failed, and is not restarted"),
            Self::NeverHealthy { is_outage: true, .. } => {
                format!("service {name} is down: its new release has never been healthy")
            }
            Self::NeverHealthy { .. } => format!("a task of service {name} has never been healthy"),
            Self::Unhealthy { .. } => format!("a task of service {name} is unhealthy"),
            Self::Blocked { .. } | Self::Rejected { .. } => format!("a task of service {name} cannot start"),
            Self::RestartLoop => format!("service {name} is restarted again and again"),
            Self::Paused { .. } => format!("a task of service {name} does not answer"),
            Self::DataLeftBehind { .. } => format!("service {name} has left data behind"),
            Self::Outdated { .. } => format!("a task of service {name} has missed an update"),
        }
    }

    fn fix(&self, view: &View, service: &Service) -> String {
        let name = &service.spec.name;
        let cause = service.releases.wanted.cause;
        match self {
            Self::StepFailed { .. } | Self::UpdatePaused { .. } if cause == ReleaseCause::Rotation => {
                format!("read \"skep why {name}\", and run \"skep secret update\" again")
            }
            // Another rollback would return to what this one has left.
            Self::UpdatePaused { .. } | Self::NeverHealthy { .. } if cause == ReleaseCause::Rollback => {
                format!("read \"skep why {name}\", and deploy a corrected version")
            }
            Self::StepFailed { .. } | Self::RolledBack { .. } => {
                format!("read \"skep why {name}\", and deploy a corrected version")
            }
            Self::RunFailed { .. } => {
                format!("read \"skep job logs {name}\", then run it again with \"skep job run {name}\"")
            }
            Self::RunsMissed { .. } => fix_for_missed_runs(service),
            Self::UpdatePaused { .. } => {
                format!("deploy a corrected version, or run \"{}\"", way_back(view, service))
            }
            Self::Crashing { .. } | Self::RestartLoop => {
                format!("read \"skep why {name}\" and \"skep service logs {name}\"")
            }
            Self::NotRestarted { last }
                if last.container.as_ref().is_some_and(|container| container.fills_new_data) =>
            {
                format!(
                    "read \"skep service logs {name}\", correct the cause, and begin again with an empty volume"
                )
            }
            Self::NotRestarted { .. } => {
                format!("run \"skep start {name}\"; if it is a server, give it restart: always")
            }
            Self::NeverHealthy { is_outage: true, .. } => format!(
                "read \"skep service logs {name}\"; unless it is converting data, run \"{}\"",
                way_back(view, service)
            ),
            Self::NeverHealthy { task, .. } => fix_for_overdue_task(name, task),
            Self::Unhealthy { .. } if service.spec.stops_unhealthy_tasks() => format!(
                "it is replaced as soon as a node can take another task: see \"skep node ls\" and \"skep service logs {name}\""
            ),
            Self::Unhealthy { .. } => format!(
                "read \"skep service logs {name}\", and run \"skep restart {name}\"; with restart: always, Skep replaces such a task"
            ),
            Self::OutOfMemory { .. } if service.spec.task.resources.limits.memory_bytes == 0 => {
                "it has no memory limit, so its host has run short: \"skep doctor\" names the largest user"
                    .into()
            }
            Self::OutOfMemory { .. } => "raise its memory limit, or let it start fewer processes".into(),
            Self::Paused { container, host } => format!("run \"skep unpause {container}\" on {host}"),
            Self::DataLeftBehind { .. } if can_return_to_volume(view, service) => format!(
                "to return to a volume once its node is active: \"skep stop {name}\", delete the NEW one and its writes with \"skep volume \
                 rm --force --node HOST VOLUME\", and \"skep start {name}\". \"skep volume ls --swarm\" lists both"
            ),
            Self::Outdated { host } => format!("make room on {host}; the task is then updated"),
            Self::NoEndpoint { .. }
            | Self::Blocked { .. }
            | Self::Rejected { .. }
            | Self::DataLeftBehind { .. } => {
                format!("see \"skep why {name}\"")
            }
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoEndpoint { error: text }
            | Self::UpdatePaused { message: text }
            | Self::RolledBack { message: text }
            | Self::DataLeftBehind { warning: text } => out.write_str(text),
            Self::StepFailed { error } | Self::Blocked { error } => error.fmt(out),
            Self::RunFailed { run: record } | Self::RunsMissed { runs: record } => record.message.fmt(out),
            Self::Crashing { last, first, next_attempt_in } => {
                let last = failure_summary(last);
                match first.as_ref().map(failure_summary) {
                    // Later failures are often a mere consequence, such as a lock file that was left.
                    Some(first) if first != last => write!(out, "first {first}; lately {last}")?,
                    _ => out.write_str(&last)?,
                }
                match next_attempt_in {
                    Some(wait) => write!(out, "; the next attempt is in {}", human_duration(*wait).to_lowercase()),
                    None => Ok(()),
                }
            }
            Self::NotRestarted { last } if last.state == TaskState::Complete => out.write_str("its program has exited with code 0"),
            Self::Paused { container, host } => write!(out, "container {container} on {host} is paused"),
            Self::OutOfMemory { task } | Self::Unhealthy { task } => task.message.fmt(out),
            Self::Rejected { last } | Self::NotRestarted { last } => out.write_str(&failure_summary(last)),
            Self::NeverHealthy { task, .. } => {
                let writes = if is_writing(task) { "; it writes to its data, so it is left running" } else { "" };
                write!(out, "it is {}{writes}", task.message)?;
                last_line(task).map_or(Ok(()), |line| write!(out, "; its last line: {line}"))
            }
            Self::Outdated { host } => write!(out, "{host} still runs the old version, with the old secrets, because its disk is full or broken"),
            Self::RestartLoop => out.write_str(
                "its program exits with code 0 and is started again: to run it once, set restart: \"no\" (--restart-condition none)",
            ),
        }
    }
}

/// A failed task's error, with the last line that it wrote.
pub fn failure_summary(status: &TaskStatus) -> String {
    let error = status.error.as_deref().map(TaskError::brief).unwrap_or_default();
    // Tasks that ended under an earlier version have exit code 137.
    let is_explained = status.error.as_deref() == Some(&TaskError::KilledWithHost);
    if !is_explained && status.container.as_ref().is_some_and(|container| container.killed_with_host) {
        return format!("{error}: it ended with its host or its keeper");
    }
    match last_line(status) {
        Some(line) => format!("{error}; its last line: {line}"),
        None => error,
    }
}

fn fix_for_missed_runs(service: &Service) -> String {
    let name = &service.spec.name;
    if service.spec.is_suspended() {
        format!("when it is to run again: skep job resume {name}")
    } else if service.runs.as_ref().is_some_and(|runs| runs.running().is_some()) {
        format!("a run has not ended: if it hangs, run \"skep job stop {name}\", and give the job a timeout")
    } else {
        format!("see \"skep job history {name}\"; raise its catch_up, or give it a timeout")
    }
}

fn fix_for_overdue_task(name: &str, task: &TaskStatus) -> String {
    if is_writing(task) {
        format!("\"skep service logs {name}\" shows whether it imports or recovers its data; if so, wait")
    } else if task.message.kind() == TaskMessageKind::NotReady {
        format!("read \"skep service logs {name}\", and correct the program or the port")
    } else {
        format!(
            "read the check's output with \"skep why {name}\", and correct the program or its healthcheck"
        )
    }
}

fn is_writing(status: &TaskStatus) -> bool {
    status.container.as_ref().is_some_and(|container| container.fills_new_data)
}

fn last_line(status: &TaskStatus) -> Option<&String> {
    status.container.as_ref()?.log_tail.iter().rfind(|line| !line.trim().is_empty())
}

/// Whether a node of the swarm still has a volume that the service has left. Otherwise the new one is all there is.
fn can_return_to_volume(view: &View, service: &Service) -> bool {
    view.volumes().filter(|record| record.service == service.spec.name && record.directory.is_empty()).any(
        |record| {
            let Some(left) = &record.left else { return false };
            view.nodes().any(|node| {
                node.id != record.node
                    && node.description.hostname == left.hostname
                    && node.has_volume(&record.name)
            })
        },
    )
}
