//! Writes endpoint tables to disk in the background.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{EndpointTable, deadlines};
use skep_runtime::{Env, Latest};

use crate::storage::TaskStorage;

/// Delay after a failed write.
const RETRY: Duration = Duration::from_secs(1);

/// Endpoint tables on their way to the disk. Nothing waits for these writes: an applied table is in effect
/// already, and managers send the whole table again in the next session. The stored copy is for a node that
/// starts while no manager can be reached. Tables that arrive during a write are merged and written together.
#[derive(Clone, Debug)]
pub(crate) struct TableWriter {
    waiting: Latest<PendingTable>,
}

#[derive(Clone, Debug, Default)]
struct PendingTable {
    /// Changes that are not on disk yet, merged into one table.
    table: Option<EndpointTable>,
    writing: bool,
}

impl TableWriter {
    pub(crate) fn new() -> Self {
        Self { waiting: Latest::new(PendingTable::default()) }
    }

    /// Queues a whole or partial table for writing.
    pub(crate) fn keep(&self, table: EndpointTable) {
        self.waiting.update(|waiting| match &mut waiting.table {
            Some(before) => before.absorb(table),
            None => waiting.table = Some(table),
        });
    }

    /// Writes queued tables, forever.
    pub(crate) async fn write(self, env: Env, storage: Arc<dyn TaskStorage>) {
        let mut failed_before = false;
        loop {
            self.waiting.until(|waiting| waiting.table.is_some()).await;
            let mut taken = None;
            self.waiting.update(|waiting| {
                taken = waiting.table.take();
                waiting.writing = true;
            });
            let Some(table) = taken else { continue };
            let written = storage.update(&[], &[], Some(&table)).await;
            let failed = written.is_err();
            self.waiting.update(|waiting| {
                waiting.writing = false;
                if failed {
                    // Queue the table again, with whatever has arrived since on top of it.
                    let newer = waiting.table.replace(table);
                    if let Some(table) = &mut waiting.table
                        && let Some(newer) = newer
                    {
                        table.absorb(newer);
                    }
                }
            });
            if let Err(error) = written {
                if !failed_before {
                    tracing::error!(%error, "the endpoint table could not be written to disk; trying again");
                }
                env.sleep(RETRY).await;
            }
            failed_before = failed;
        }
    }

    /// Waits until everything is written, but only for a limited time.
    pub(crate) async fn settle(&self, env: &Env) {
        let settled = self.waiting.wait_for(|waiting| waiting.table.is_none() && !waiting.writing);
        if env.timeout(deadlines::LAST_TABLE_WRITTEN, settled).await.is_err() {
            tracing::warn!("the last endpoint table was not written to disk; managers will send it again");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use skep_macros::boxed_async;
    use skep_model::{NetworkId, TaskAssignment, TaskId, TaskStatus};

    use super::*;
    use crate::storage::{MemoryStorage, StorageError, StoredState};

    /// A storage whose first few writes fail.
    #[derive(Default)]
    struct Failing {
        kept: MemoryStorage,
        failures: AtomicU32,
        writes: AtomicU32,
    }

    #[boxed_async]
    impl TaskStorage for Failing {
        async fn load(&self) -> Result<StoredState, StorageError> {
            self.kept.load().await
        }

        async fn update(
            &self,
            assigned: &[TaskAssignment],
            forgotten: &[TaskId],
            endpoints: Option<&EndpointTable>,
        ) -> Result<(), StorageError> {
            self.writes.fetch_add(1, Ordering::Relaxed);
            tokio::time::sleep(Duration::from_millis(30)).await;
            if self.failures.load(Ordering::Relaxed) > 0 {
                self.failures.fetch_sub(1, Ordering::Relaxed);
                return Err(StorageError("full".into()));
            }
            self.kept.update(assigned, forgotten, endpoints).await
        }

        async fn put_ended(&self, task: TaskId, status: &TaskStatus) -> Result<(), StorageError> {
            self.kept.put_ended(task, status).await
        }
    }

    fn gone(version: u64) -> EndpointTable {
        let networks_gone = vec![NetworkId::new(version.into())];
        EndpointTable { version, partial: version > 1, networks_gone, ..EndpointTable::default() }
    }

    #[tokio::test(start_paused = true)]
    async fn tables_reach_the_disk_in_order_and_together_even_if_it_fails() {
        let (env, storage, tables) = (Env::real(), Arc::new(Failing::default()), TableWriter::new());
        storage.failures.store(2, Ordering::Relaxed);
        let _writing = env.spawn("tables", tables.clone().write(env.clone(), Arc::clone(&storage) as _));
        let mut wanted = EndpointTable::default();
        for version in 1..20 {
            wanted.absorb(gone(version));
            tables.keep(gone(version));
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        // Longer than a stopping daemon waits.
        tokio::time::sleep(3 * RETRY).await;
        tables.settle(&env).await;
        assert_eq!(storage.load().await.unwrap().endpoints, Some(wanted));
        assert!(storage.writes.load(Ordering::Relaxed) < 8, "they are written together");
    }
}
