//! An agent's disk. Each write takes some time, and a crash before its end loses the whole write.

use std::sync::Arc;
use std::time::Duration;

use skep_agent::{MemoryStorage, StorageError, StoredState, TaskStorage};
use skep_macros::boxed_async;
use skep_model::{EndpointTable, TaskAssignment, TaskId, TaskStatus};
use skep_runtime::Latest;
use skep_runtime::sim::Life;

use crate::faults::{AT_DISK, Faults};

/// A fault of a disk that lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiskFault {
    ReadOnly,
    /// Writes wait until it is over.
    Frozen,
}

/// The disk during one life of an agent.
#[derive(Debug)]
pub(crate) struct FaultyStorage {
    kept: Arc<MemoryStorage>,
    life: Life,
    faults: Arc<Faults>,
    fault: Latest<Option<DiskFault>>,
}

impl FaultyStorage {
    /// The disk for one life of an agent.
    pub(crate) fn new(
        kept: Arc<MemoryStorage>,
        life: Life,
        faults: Arc<Faults>,
        fault: Latest<Option<DiskFault>>,
    ) -> Self {
        Self { kept, life, faults, fault }
    }

    async fn write(
        &self,
        work: impl Future<Output = Result<(), StorageError>> + Send,
    ) -> Result<(), StorageError> {
        tokio::time::sleep(Duration::from_micros(200 + self.life.random().number() % 4_000)).await;
        self.touch().await?;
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

    async fn touch(&self) -> Result<(), StorageError> {
        match self.fault.wait_for(|fault| *fault != Some(DiskFault::Frozen)).await {
            Some(_) => Err(StorageError("Read-only file system".into())),
            None => Ok(()),
        }
    }
}
