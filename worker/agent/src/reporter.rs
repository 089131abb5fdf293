//! Holds the latest status of each task until managers have received it.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{TaskId, TaskReport, TaskState, TaskStatus};
use skep_runtime::{Env, Latest};

/// How long a report waits for tasks that are on their way to `Running`.
const WAIT_FOR_STARTS: Duration = Duration::from_millis(20);

/// Statuses that managers do not have yet. Only the latest one per task is kept, so a slow manager gets fewer
/// reports, not outdated ones.
#[derive(Clone, Debug)]
pub(crate) struct Outbox {
    waiting: Latest<PendingReports>,
    /// The statuses of running tasks that have proven their release. Each session gets them again: managers that were
    /// restored from an older state would wait for them forever.
    proofs: Latest<BTreeMap<TaskId, TaskStatus>>,
}

#[derive(Clone, Debug, Default)]
struct PendingReports {
    statuses: BTreeMap<TaskId, TaskStatus>,
    /// Version of the endpoint table in use, to be reported to managers.
    endpoints_version: u64,
    /// Whether managers wait for this version.
    endpoints_awaited: bool,
}

/// The content of one report.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Batch {
    pub(crate) reports: Vec<TaskReport>,
    pub(crate) endpoints_version: u64,
}

/// Whether the task is on its way to run.
fn is_starting(status: &TaskStatus) -> bool {
    status.state < TaskState::Running
}

impl Outbox {
    pub(crate) fn new() -> Self {
        Self { waiting: Latest::new(PendingReports::default()), proofs: Latest::new(BTreeMap::new()) }
    }

    /// Adds a new status of a task, replacing an older one.
    pub(crate) fn put(&self, task: TaskId, status: TaskStatus) {
        self.waiting.update(|waiting| {
            let has_lasted = status
                .container
                .as_ref()
                .is_some_and(|container| container.monitored_ms > Some(0) || container.may_take_over);
            self.proofs.update(|proofs| {
                proofs.remove(&task);
                if has_lasted && status.state == TaskState::Running {
                    proofs.insert(task, status.clone());
                }
            });
            waiting.statuses.insert(task, status);
        });
    }

    /// Drops the status of a deleted task.
    pub(crate) fn forget(&self, task: TaskId) {
        self.waiting.update(|waiting| {
            self.proofs.update(|proofs| drop(proofs.remove(&task)));
            waiting.statuses.remove(&task);
        });
    }

    /// Records that the node now uses this version of the endpoint table. Unless managers `wait` for it, the
    /// next report or heartbeat tells them.
    pub(crate) fn applied(&self, version: u64, wait: bool) {
        self.waiting.update(|waiting| {
            waiting.endpoints_version = version;
            waiting.endpoints_awaited |= wait;
        });
    }

    /// The version of the endpoint table in use.
    pub(crate) fn endpoints_version(&self) -> u64 {
        self.waiting.read(|waiting| waiting.endpoints_version)
    }

    /// Reports the version of the endpoint table and the proofs again, since a new session may not know them.
    pub(crate) fn new_session(&self) {
        self.waiting.update(|waiting| {
            waiting.endpoints_awaited = waiting.endpoints_version > 0;
            waiting.statuses.extend(self.proofs.get());
        });
    }

    /// Waits until there is something to report. While tasks are on their way to run, it waits a moment for
    /// them, so that tasks that start together are reported together, and once.
    pub(crate) async fn next(&self, env: &Env) -> Batch {
        self.waiting.until(|waiting| !waiting.statuses.is_empty() || waiting.endpoints_awaited).await;
        let is_due = |waiting: &PendingReports| {
            waiting.endpoints_awaited || !waiting.statuses.values().any(is_starting)
        };
        // After that time, the states so far are reported.
        let _ = env.timeout(WAIT_FOR_STARTS, self.waiting.until(is_due)).await;
        let waiting = self.waiting.get();
        let reports = waiting.statuses.into_iter().map(|(task, status)| TaskReport { task, status });
        Batch { reports: reports.collect(), endpoints_version: waiting.endpoints_version }
    }

    /// Removes what managers have received. Statuses that have changed since then stay.
    pub(crate) fn acknowledged(&self, batch: &Batch) {
        self.waiting.update(|waiting| {
            for report in &batch.reports {
                if waiting.statuses.get(&report.task) == Some(&report.status) {
                    waiting.statuses.remove(&report.task);
                }
            }
            waiting.endpoints_awaited &= waiting.endpoints_version > batch.endpoints_version;
        });
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn status(state: TaskState) -> TaskStatus {
        TaskStatus { state, ..TaskStatus::default() }
    }

    #[tokio::test]
    async fn the_newest_status_stays_until_it_is_acknowledged() {
        let outbox = Outbox::new();
        let task = TaskId::new(1);
        outbox.put(task, status(TaskState::Preparing));
        outbox.put(task, status(TaskState::Ready));
        let batch = outbox.next(&Env::real()).await;
        assert_eq!(batch.reports, [TaskReport { task, status: status(TaskState::Ready) }]);
        outbox.put(task, status(TaskState::Running));
        outbox.acknowledged(&batch);
        assert_eq!(
            outbox.next(&Env::real()).await.reports,
            [TaskReport { task, status: status(TaskState::Running) }]
        );
    }

    #[tokio::test]
    async fn a_table_is_a_report_of_its_own_only_if_managers_wait_for_it() {
        let outbox = Outbox::new();
        outbox.applied(3, false);
        assert!(outbox.next(&Env::real()).now_or_never().is_none());
        outbox.applied(4, true);
        let batch = outbox.next(&Env::real()).await;
        assert_eq!(batch, Batch { reports: Vec::new(), endpoints_version: 4 });
        outbox.acknowledged(&batch);
        assert!(outbox.next(&Env::real()).now_or_never().is_none());
        outbox.new_session();
        assert_eq!(outbox.next(&Env::real()).await.endpoints_version, 4, "a new session does not know it");
    }

    #[tokio::test(start_paused = true)]
    async fn tasks_that_start_together_are_reported_together() {
        let (outbox, env) = (Outbox::new(), Env::real());
        let now = || outbox.next(&env).now_or_never().map(|batch| batch.reports.len());
        outbox.put(TaskId::new(1), status(TaskState::Running));
        assert_eq!(now(), Some(1));
        outbox.put(TaskId::new(2), status(TaskState::Starting));
        assert_eq!(now(), None);
        outbox.put(TaskId::new(2), status(TaskState::Failed));
        assert_eq!(now(), Some(2));
        outbox.put(TaskId::new(3), status(TaskState::Preparing));
        assert_eq!(outbox.next(&env).await.reports.len(), 3, "a slow task does not hold up the others");
        outbox.applied(1, true);
        assert_eq!(now(), Some(3), "managers wait for the table");
    }
}
