//! Stores the task states reported by agents. Reports that arrive during a write are combined in the next
//! one.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    Change, NodeId, Object, Task, TaskId, TaskMessage, TaskReport, TaskStatus, Timestamp, Transaction, limits,
};
use skep_runtime::Env;
use skep_store::{ProposeError, StoreWriter, View, WriteError};
use tokio::sync::{mpsc, oneshot};

use super::DispatchError;

/// Maximum number of queued reports. Further agents have to wait.
const REPORTS_QUEUED: usize = 1024;
/// How often a write is tried that the leader refuses because its lease has run out. It often gets the lease back,
/// and an error would make all these agents connect again.
const ATTEMPTS_MAX: usize = 3;

struct Job {
    node: NodeId,
    reports: Vec<TaskReport>,
    done: oneshot::Sender<Result<(), WriteError>>,
}

/// Writes all reported task states, one write at a time.
#[derive(Debug)]
pub(super) struct StatusWriter {
    jobs: mpsc::Sender<Job>,
    _writer: skep_runtime::Task<()>,
}

impl StatusWriter {
    pub(super) fn start(env: &Env, writer: StoreWriter) -> Self {
        let (jobs, queue) = mpsc::channel(REPORTS_QUEUED);
        Self { jobs, _writer: env.spawn("status writer", run(env.clone(), writer, queue)) }
    }

    pub(super) async fn write(&self, node: NodeId, reports: Vec<TaskReport>) -> Result<(), DispatchError> {
        if reports.is_empty() {
            return Ok(());
        }
        let (done, answer) = oneshot::channel();
        self.jobs.send(Job { node, reports, done }).await.map_err(|_| DispatchError::Stopped)?;
        Ok(answer.await.map_err(|_| DispatchError::Stopped)??)
    }
}

async fn run(env: Env, writer: StoreWriter, mut queue: mpsc::Receiver<Job>) {
    let mut jobs = Vec::new();
    while queue.recv_many(&mut jobs, REPORTS_QUEUED).await > 0 {
        let mut newest: BTreeMap<TaskId, (NodeId, TaskStatus)> = BTreeMap::new();
        for job in &mut jobs {
            newest.extend(job.reports.drain(..).map(|report| (report.task, (job.node, report.status))));
        }
        let mut result = Ok(());
        for _ in 0..ATTEMPTS_MAX {
            result = write_all(&writer, &newest, env.now()).await;
            if !matches!(result, Err(WriteError::Propose(ProposeError::NotLeader { .. }))) {
                break;
            }
        }
        for job in jobs.drain(..) {
            // If the agent has disconnected, it will report again in its next session.
            drop(job.done.send(result.clone()));
        }
    }
}

async fn write_all(
    writer: &StoreWriter,
    newest: &BTreeMap<TaskId, (NodeId, TaskStatus)>,
    now: Timestamp,
) -> Result<(), WriteError> {
    let all: Vec<_> = newest.iter().collect();
    for part in all.chunks(limits::TRANSACTION_CHANGES_MAX / 2) {
        writer.until_calm().await;
        writer
            .change(|view| {
                let changes =
                    part.iter().filter_map(|(task, (node, status))| change(view, **task, *node, status, now));
                Ok::<_, WriteError>((Transaction { changes: changes.collect() }, ()))
            })
            .await?;
    }
    Ok(())
}

/// The change for a reported state. None if the task is not on that node or the state would be a step back.
fn change(view: &View, task: TaskId, node: NodeId, status: &TaskStatus, now: Timestamp) -> Option<Change> {
    let known = view.task(task).filter(|known| known.node == Some(node))?;
    let mut status = status.clone();
    // Planners compare this time with the leader's clock: updates and restarts would wait for the difference.
    status.at = view.node(node).map_or(status.at, |node| node.status.leader_time(status.at, now));
    let same_state = status.state == known.status.state && !known.status.state.is_ended();
    if same_state {
        merge_start(&known.status, &mut status);
    }
    super::ports::merge(&known.status, &mut status);
    super::ports::inherit_http_port(view, known, &mut status);
    merge_running_time(&known.status, &mut status);
    let is_new = known.status.state.may_become(status.state) || (same_state && known.status != status);
    is_new.then(|| Change::Update(Object::Task(Arc::new(Task { status, ..Task::clone(known) }))))
}

/// A restarted agent reports the state that it found with a new time, and counts its own restarts of the task from 0. So the known
/// time stays, unless the node has restarted the task since, and the count never falls.
fn merge_start(known: &TaskStatus, reported: &mut TaskStatus) {
    let pid = |status: &TaskStatus| status.container.as_ref()?.pid;
    let (before, counted) = (known.local_restarts(), reported.local_restarts());
    if counted > before || (counted > 0 && pid(reported) != pid(known)) {
        reported.message = TaskMessage::RestartedLocally { times: counted.max(before.saturating_add(1)) };
        return;
    }
    reported.at = known.at;
    if before > 0 && (counted > 0 || reported.message == TaskMessage::Started) {
        reported.message = known.message.clone();
    }
}

/// Keeps what the node has reported before: a restarted agent counts from 0.
fn merge_running_time(known: &TaskStatus, reported: &mut TaskStatus) {
    let Some(container) = &mut reported.container else { return };
    let before = known.container.as_ref().and_then(|it| it.monitored_ms);
    let has_stopped_monitoring =
        before == Some(0) && container.monitored_ms.is_none() && !reported.state.is_ended();
    container.monitored_ms = if has_stopped_monitoring { None } else { container.monitored_ms.max(before) };
    container.may_take_over &= container.monitored_ms.is_some();
}

#[cfg(test)]
mod tests {
    use skep_model::ContainerStatus;

    use super::*;

    #[test]
    fn local_restarts_add_up_across_restarts_of_the_agent() {
        let mut known = TaskStatus::default();
        // The process and the agent's count; then the report with which the task has last started, and all restarts.
        let reports = [(10, 2, (1, 2)), (10, 0, (1, 2)), (11, 1, (3, 3)), (11, 1, (3, 3))];
        for (number, (pid, times, expected)) in (1..).zip(reports) {
            let mut reported = TaskStatus {
                at: Timestamp::from_nanos(number),
                message: if times == 0 {
                    TaskMessage::Started
                } else {
                    TaskMessage::RestartedLocally { times }
                },
                container: Some(Box::new(ContainerStatus { pid: Some(pid), ..ContainerStatus::default() })),
                ..TaskStatus::default()
            };
            merge_start(&known, &mut reported);
            assert_eq!((reported.at.as_nanos(), reported.local_restarts()), expected);
            known = reported;
        }
    }
}
