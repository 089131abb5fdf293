//! All tasks on the node, including their start and removal.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{TaskAssignment, TaskId, TaskState, TaskStatus};
use skep_runtime::{Latest, Task};

use crate::records::AssignmentWriter;
use crate::task_context::TaskContext;
use crate::task_manager::TaskManager;

/// The tasks that run on this node, each with its own task manager.
pub(crate) struct Tasks {
    shared: TaskContext,
    pub(crate) records: AssignmentWriter,
    running: BTreeMap<TaskId, ManagedTask>,
    /// Whether a manager has sent all assignments since the agent started. Those from the disk may predate a reboot.
    is_confirmed: bool,
}

struct ManagedTask {
    /// Passes changes of the assignment to the task manager.
    assignment: Latest<TaskAssignment>,
    /// Runs the task manager until it is dropped.
    driver: Task<()>,
}

impl Tasks {
    pub(crate) fn new(shared: TaskContext) -> Self {
        let records = AssignmentWriter::new(shared.storage.clone());
        Self { shared, records, running: BTreeMap::new(), is_confirmed: false }
    }

    /// Notes that a manager has sent all assignments.
    pub(crate) fn confirm(&mut self) {
        self.is_confirmed = true;
    }

    /// The tasks that an earlier session has left running. Those with a lease may have lost it since.
    pub(crate) async fn kept_running(&self) -> Vec<TaskId> {
        let mut kept = Vec::new();
        for managed in self.running.values() {
            let task = managed.assignment.get();
            if task.desired != TaskState::Running || task.spec.is_leased() {
                continue;
            }
            if self.is_confirmed
                || self
                    .shared
                    .executor
                    .controller(&task)
                    .await
                    .is_ok_and(|controller| controller.is_running())
            {
                kept.push(task.id);
            }
        }
        kept
    }

    pub(crate) fn ids(&self) -> BTreeSet<TaskId> {
        self.running.keys().copied().collect()
    }

    /// Whether the task is already managed.
    pub(crate) fn has(&self, id: TaskId) -> bool {
        self.running.contains_key(&id)
    }

    /// Starts managing a task, or passes the changed assignment to its task manager.
    pub(crate) fn assign(&mut self, assignment: TaskAssignment, ended: Option<TaskStatus>) {
        let note_if_stopping = |assignment: &TaskAssignment| {
            if assignment.desired > TaskState::Complete {
                self.shared.stopping.add(assignment);
            }
        };
        if let Some(managed) = self.running.get(&assignment.id) {
            if managed.assignment.get() != assignment {
                note_if_stopping(&assignment);
                managed.assignment.set(assignment);
            }
            return;
        }
        note_if_stopping(&assignment);
        let id = assignment.id;
        let latest = Latest::new(assignment);
        let shared = self.shared.clone();
        let followed = latest.clone();
        let driver = self.shared.env.spawn("task", async move {
            let stopping = shared.stopping.clone();
            match TaskManager::new(shared, followed, ended).await {
                Ok(manager) => manager.run().await,
                Err(error) => tracing::error!(task = %id, %error, "the task cannot be managed"),
            }
            stopping.remove(id);
        });
        self.running.insert(id, ManagedTask { assignment: latest, driver });
    }

    /// Stops managing tasks that managers have deleted, and removes their containers.
    pub(crate) fn forget(&mut self, forgotten: impl IntoIterator<Item = TaskId>) {
        for id in forgotten {
            self.shared.outbox.forget(id);
            let Some(ManagedTask { assignment, driver }) = self.running.remove(&id) else { continue };
            drop(driver);
            self.shared.stopping.add(&assignment.get());
            let shared = self.shared.clone();
            self.shared
                .env
                .spawn("forget", async move { remove_container(&shared, &assignment.get()).await })
                .detach();
        }
    }
}

async fn remove_container(shared: &TaskContext, assignment: &TaskAssignment) {
    let removed = async {
        let controller = shared.executor.controller(assignment).await?;
        controller.shutdown().await?;
        controller.remove().await
    };
    if let Err(error) = removed.await {
        // The next complete assignment removes it together with all other unknown containers.
        tracing::warn!(task = %assignment.id, %error, "the deleted task's container could not be removed");
    }
    shared.stopping.remove(assignment.id);
}
