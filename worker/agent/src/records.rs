//! Writes assignments to disk, and keeps them in memory while the disk is full.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{TaskAssignment, TaskId};

use crate::storage::{StorageError, TaskStorage};

/// Assignments on their way to the disk. What a full disk does not accept stays in memory. It must not
/// prevent tasks from being stopped, because that frees space.
pub(crate) struct AssignmentWriter {
    storage: Arc<dyn TaskStorage>,
    /// Changes that are not on disk yet; none for a deleted task.
    waiting: BTreeMap<TaskId, Option<TaskAssignment>>,
}

impl AssignmentWriter {
    pub(crate) fn new(storage: Arc<dyn TaskStorage>) -> Self {
        Self { storage, waiting: BTreeMap::new() }
    }

    /// Stores new and changed assignments and deletes others.
    ///
    /// # Errors
    /// If the disk does not accept them. They are written with the next change or by [`Self::write`].
    pub(crate) async fn keep(
        &mut self,
        assigned: &[TaskAssignment],
        forgotten: &[TaskId],
    ) -> Result<(), StorageError> {
        self.waiting.extend(forgotten.iter().map(|task| (*task, None)));
        self.waiting.extend(assigned.iter().map(|assignment| (assignment.id, Some(assignment.clone()))));
        self.write().await
    }

    /// Whether any changes still have to be written.
    pub(crate) fn is_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Writes the waiting changes.
    ///
    /// # Errors
    /// If the disk still does not accept them.
    pub(crate) async fn write(&mut self) -> Result<(), StorageError> {
        if self.waiting.is_empty() {
            return Ok(());
        }
        let assigned: Vec<_> = self.waiting.values().flatten().cloned().collect();
        let forgotten = self.waiting.iter().filter(|(_, assignment)| assignment.is_none());
        let forgotten: Vec<_> = forgotten.map(|(task, _)| *task).collect();
        self.storage.update(&assigned, &forgotten, None).await?;
        self.waiting.clear();
        Ok(())
    }
}
