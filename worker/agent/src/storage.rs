//! The interface to the agent's storage on disk.

use skep_macros::boxed_async;
use skep_model::{EndpointTable, TaskAssignment, TaskId, TaskStatus};
use thiserror::Error;

/// Stored state could not be read or written.
#[derive(Debug, Error)]
#[error("the node's task records cannot be used: {0}")]
pub struct StorageError(#[source] pub Box<dyn std::error::Error + Send + Sync>);

/// Everything that is stored.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoredState {
    /// The tasks, each with its final status if it has ended.
    pub tasks: Vec<(TaskAssignment, Option<TaskStatus>)>,
    /// The most recently applied endpoint table.
    pub endpoints: Option<EndpointTable>,
}

/// Stores assignments and the endpoint table. What a call has confirmed survives a power failure.
#[boxed_async]
pub trait TaskStorage: Send + Sync {
    /// Reads everything that is stored.
    async fn load(&self) -> Result<StoredState, StorageError>;

    /// Stores new and changed assignments, deletes others, and stores or updates the endpoint table if one is
    /// given. Does all of this or nothing.
    async fn update(
        &self,
        assigned: &[TaskAssignment],
        forgotten: &[TaskId],
        endpoints: Option<&EndpointTable>,
    ) -> Result<(), StorageError>;

    /// Stores the final status of a task.
    async fn put_ended(&self, task: TaskId, status: &TaskStatus) -> Result<(), StorageError>;

    /// Makes a small write whose only purpose is to show that the disk works.
    async fn touch(&self) -> Result<(), StorageError> {
        Ok(())
    }
}

#[cfg(any(test, feature = "testing"))]
#[derive(Debug, Default)]
struct MemoryState {
    tasks: std::collections::BTreeMap<TaskId, (TaskAssignment, Option<TaskStatus>)>,
    endpoints: Option<EndpointTable>,
}

/// A storage in memory, for tests.
#[cfg(any(test, feature = "testing"))]
#[derive(Debug, Default)]
pub struct MemoryStorage {
    state: std::sync::Mutex<MemoryState>,
    full: std::sync::atomic::AtomicBool,
}

#[cfg(any(test, feature = "testing"))]
impl MemoryStorage {
    /// Simulates a full disk, which refuses all writes of assignments.
    pub fn set_full(&self, full: bool) {
        self.full.store(full, std::sync::atomic::Ordering::Relaxed);
    }
}

#[cfg(any(test, feature = "testing"))]
#[boxed_async]
impl TaskStorage for MemoryStorage {
    async fn load(&self) -> Result<StoredState, StorageError> {
        let state = self.state.lock().map_err(|error| StorageError(error.to_string().into()))?;
        Ok(StoredState { tasks: state.tasks.values().cloned().collect(), endpoints: state.endpoints.clone() })
    }

    async fn update(
        &self,
        assigned: &[TaskAssignment],
        forgotten: &[TaskId],
        endpoints: Option<&EndpointTable>,
    ) -> Result<(), StorageError> {
        if self.full.load(std::sync::atomic::Ordering::Relaxed) {
            return Err(StorageError("the disk is full".into()));
        }
        let mut state = self.state.lock().map_err(|error| StorageError(error.to_string().into()))?;
        for assignment in assigned {
            let ended = state.tasks.remove(&assignment.id).and_then(|(_, ended)| ended);
            state.tasks.insert(assignment.id, (assignment.clone(), ended));
        }
        for task in forgotten {
            state.tasks.remove(task);
        }
        if let Some(table) = endpoints {
            state.endpoints.get_or_insert_default().merge(table.clone());
        }
        Ok(())
    }

    async fn put_ended(&self, task: TaskId, status: &TaskStatus) -> Result<(), StorageError> {
        let mut state = self.state.lock().map_err(|error| StorageError(error.to_string().into()))?;
        if let Some((_, ended)) = state.tasks.get_mut(&task) {
            *ended = Some(status.clone());
        }
        Ok(())
    }
}
