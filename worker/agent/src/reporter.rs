//! Holds the latest status of each task until managers have received it.

use std::collections::BTreeMap;

use skep_model::{TaskId, TaskReport, TaskState, TaskStatus};
use skep_runtime::Latest;

/// Statuses that managers do not have yet. Only the latest one per task is kept, so a slow manager gets fewer
/// reports, not outdated ones.
#[derive(Clone, Debug)]
pub(crate) struct Outbox {
    waiting: Latest<Waiting>,
}

#[derive(Clone, Debug, Default)]
struct Waiting {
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

impl Batch {
    /// Whether all that it says may have changed again in a moment.
    pub(crate) fn is_passing(&self) -> bool {
        !self.reports.is_empty() && self.reports.iter().all(|report| is_passing(&report.status))
    }
}

/// Whether the task is on its way to run.
fn is_passing(status: &TaskStatus) -> bool {
    status.state < TaskState::Running
}

impl Outbox {
    pub(crate) fn new() -> Self {
        Self { waiting: Latest::new(Waiting::default()) }
    }

    /// Adds a new status of a task, replacing an older one.
    pub(crate) fn put(&self, task: TaskId, status: TaskStatus) {
        self.waiting.update(|waiting| {
            waiting.statuses.insert(task, status);
        });
    }

    /// Drops the status of a deleted task.
    pub(crate) fn forget(&self, task: TaskId) {
        self.waiting.update(|waiting| {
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
        self.waiting.get().endpoints_version
    }

    /// Reports the version of the endpoint table again, since a new session does not know it.
    pub(crate) fn new_session(&self) {
        self.waiting.update(|waiting| waiting.endpoints_awaited = waiting.endpoints_version > 0);
    }

    /// Waits until there is something to report.
    pub(crate) async fn next(&self) -> Batch {
        let worth_saying = |waiting: &Waiting| !waiting.statuses.is_empty() || waiting.endpoints_awaited;
        let waiting = self.waiting.wait_for(worth_saying).await;
        let reports = waiting.statuses.into_iter().map(|(task, status)| TaskReport { task, status });
        Batch { reports: reports.collect(), endpoints_version: waiting.endpoints_version }
    }

    /// Waits until there is something that lasts: a task that runs or has ended, or a new endpoint table.
    pub(crate) async fn lasting(&self) {
        let lasts = |waiting: &Waiting| {
            waiting.endpoints_awaited || waiting.statuses.values().any(|status| !is_passing(status))
        };
        self.waiting.wait_for(lasts).await;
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
        let batch = outbox.next().await;
        assert_eq!(batch.reports, [TaskReport { task, status: status(TaskState::Ready) }]);
        outbox.put(task, status(TaskState::Running));
        outbox.acknowledged(&batch);
        assert_eq!(outbox.next().await.reports, [TaskReport { task, status: status(TaskState::Running) }]);
    }

    #[tokio::test]
    async fn a_table_is_a_report_of_its_own_only_if_managers_wait_for_it() {
        let outbox = Outbox::new();
        outbox.applied(3, false);
        assert!(outbox.next().now_or_never().is_none());
        outbox.applied(4, true);
        let batch = outbox.next().await;
        assert_eq!(batch, Batch { reports: Vec::new(), endpoints_version: 4 });
        outbox.acknowledged(&batch);
        assert!(outbox.next().now_or_never().is_none());
        outbox.new_session();
        assert_eq!(outbox.next().await.endpoints_version, 4, "a new session does not know it");
    }

    #[tokio::test]
    async fn only_a_state_on_the_way_to_running_is_passing() {
        let outbox = Outbox::new();
        outbox.put(TaskId::new(1), status(TaskState::Preparing));
        assert!(outbox.next().await.is_passing());
        outbox.put(TaskId::new(2), status(TaskState::Failed));
        assert!(!outbox.next().await.is_passing());
        outbox.lasting().await;
    }
}
