//! An agent's disk. Each write takes some time, and a crash before its end loses the whole write.

use std::sync::Arc;
use std::time::Duration;

use skep_agent::{MemoryStorage, StorageError, StoredState, TaskStorage};
use skep_macros::boxed_async;
use skep_model::{EndpointTable, TaskAssignment, TaskId, TaskStatus};
use skep_runtime::sim::Life;

use crate::faults::{AT_DISK, Faults};

/// The disk during one life of an agent.
#[derive(Debug)]
pub(crate) struct FaultyStorage {
    kept: Arc<MemoryStorage>,
    life: Life,
    faults: Arc<Faults>,
}

impl FaultyStorage {
    /// The disk for one life of an agent.
    pub(crate) fn new(kept: Arc<MemoryStorage>, life: Life, faults: Arc<Faults>) -> Self {
        Self { kept, life, faults }
    }

    async fn write(
        &self,
        work: impl Future<Output = Result<(), StorageError>> + Send,
    ) -> Result<(), StorageError> {
        tokio::time::sleep(Duration::from_micros(200 + self.life.random().number() % 4_000)).await;
        self.point()?;
        work.await?;
        self.point()
    }

    fn point(&self) -> Result<(), StorageError> {
        if self.faults.strike(&self.life, AT_DISK) {
            return Err(StorageError("the power is gone".into()));
        }
        Ok(())
    }
}

#[boxed_async]
impl TaskStorage for FaultyStorage {
    async fn load(&self) -> Result<StoredState, StorageError> {
        self.kept.load().await
    }

    async fn update(
        &self,
        assigned: &[TaskAssignment],
        forgotten: &[TaskId],
        endpoints: Option<&EndpointTable>,
    ) -> Result<(), StorageError> {
        self.write(self.kept.update(assigned, forgotten, endpoints)).await
    }

    async fn put_ended(&self, task: TaskId, status: &TaskStatus) -> Result<(), StorageError> {
        self.write(self.kept.put_ended(task, status)).await
    }
}
