//! Finds out whether the node can write, and keeps a stalled disk from stalling the agent.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use skep_macros::boxed_async;
use skep_model::{EndpointTable, TaskAssignment, TaskId, TaskStatus};
use skep_runtime::{Env, Latest};

use crate::storage::{StorageError, StoredState, TaskStorage};

/// The time between two small writes. With the next one, it makes a minute.
const PERIOD: Duration = Duration::from_secs(15);
/// A write that takes longer has stalled.
const STALLED: Duration = Duration::from_secs(45);
/// The least time between two of them, when other writes fail.
const PAUSE: Duration = Duration::from_millis(500);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum DiskState {
    #[default]
    Working,
    Failing(String),
    Stalled,
}

/// The agent's storage. While its disk is stalled, writes fail instead of waiting.
pub(crate) struct WatchedDisk {
    storage: Arc<dyn TaskStorage>,
    state: Latest<DiskState>,
    /// Changes when a write has failed.
    doubts: Latest<()>,
}

impl WatchedDisk {
    pub(crate) fn new(storage: Arc<dyn TaskStorage>) -> Arc<Self> {
        Arc::new(Self { storage, state: Latest::new(DiskState::Working), doubts: Latest::new(()) })
    }

    /// Tests the disk again and again. Never ends.
    pub(crate) async fn watch(&self, env: &Env) {
        let mut seen = self.doubts.get_versioned().0;
        loop {
            if let Ok((version, ())) = env.timeout(PERIOD, self.doubts.changed(seen)).await {
                seen = version;
            }
            let mut writing = self.storage.touch();
            let written = match env.timeout(STALLED, &mut writing).await {
                Ok(written) => written,
                Err(_) => {
                    self.note(DiskState::Stalled);
                    writing.await
                }
            };
            self.note(
                written.map_or_else(|error| DiskState::Failing(innermost(&error)), |()| DiskState::Working),
            );
            env.sleep(PAUSE).await;
        }
    }

    /// See [`skep_model::NodeDescription::disk_fault`].
    pub(crate) fn fault(&self) -> String {
        self.state.get().fault()
    }

    /// Waits until the disk has begun or ceased to work.
    pub(crate) async fn until_changed(&self, had_fault: bool) {
        self.state.until(|state| (*state != DiskState::Working) != had_fault).await;
    }

    pub(crate) async fn until_stalled(&self) {
        self.state.until(|state| *state == DiskState::Stalled).await;
    }

    fn note(&self, state: DiskState) {
        if self.state.get() == state {
            return;
        }
        match &state {
            DiskState::Working => tracing::info!("this node can write to its disk again"),
            other => tracing::error!(error = other.fault(), "this node cannot write to its disk"),
        }
        self.state.set(state);
    }

    async fn write(&self, writing: BoxFuture<'_, Result<(), StorageError>>) -> Result<(), StorageError> {
        tokio::select! {
            biased;
            () = self.until_stalled() => Err(StorageError(DiskState::Stalled.fault().into())),
            written = writing => written.inspect_err(|_| self.doubts.set(())),
        }
    }
}

impl DiskState {
    fn fault(&self) -> String {
        match self {
            Self::Working => String::new(),
            Self::Failing(error) => error.clone(),
            Self::Stalled => format!("a small write has not ended within {} s", STALLED.as_secs()),
        }
    }
}

/// The kernel's words, such as `Read-only file system`.
pub(crate) fn innermost(error: &StorageError) -> String {
    let first: &dyn std::error::Error = error;
    std::iter::successors(Some(first), |error| error.source()).last().unwrap_or(first).to_string()
}

#[boxed_async]
impl TaskStorage for WatchedDisk {
    async fn load(&self) -> Result<StoredState, StorageError> {
        self.storage.load().await
    }

    async fn update(
        &self,
        assigned: &[TaskAssignment],
        forgotten: &[TaskId],
        endpoints: Option<&EndpointTable>,
    ) -> Result<(), StorageError> {
        self.write(self.storage.update(assigned, forgotten, endpoints)).await
    }

    async fn put_ended(&self, task: TaskId, status: &TaskStatus) -> Result<(), StorageError> {
        self.write(self.storage.put_ended(task, status)).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Its writes wait while it is frozen, and then fail if it is read-only.
    struct Disk {
        is_frozen: Latest<bool>,
        is_read_only: Latest<bool>,
    }

    #[boxed_async]
    impl TaskStorage for Disk {
        async fn load(&self) -> Result<StoredState, StorageError> {
            Ok(StoredState::default())
        }

        async fn update(
            &self,
            _: &[TaskAssignment],
            _: &[TaskId],
            _: Option<&EndpointTable>,
        ) -> Result<(), StorageError> {
            self.touch().await
        }

        async fn put_ended(&self, _: TaskId, _: &TaskStatus) -> Result<(), StorageError> {
            self.touch().await
        }

        async fn touch(&self) -> Result<(), StorageError> {
            self.is_frozen.until(|is_frozen| !is_frozen).await;
            if self.is_read_only.get() { Err(StorageError("Read-only file system".into())) } else { Ok(()) }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_disk_that_fails_or_stalls_is_noticed_and_holds_no_write_up() {
        let env = Env::real();
        let real = Arc::new(Disk { is_frozen: Latest::new(true), is_read_only: Latest::new(false) });
        let disk = WatchedDisk::new(real.clone());
        let story = async {
            assert!(disk.update(&[], &[], None).await.is_err());
            assert_eq!(disk.fault(), "a small write has not ended within 45 s");
            real.is_frozen.set(false);
            disk.until_changed(true).await;
            disk.update(&[], &[], None).await.unwrap();
            real.is_read_only.set(true);
            disk.until_changed(false).await;
            assert_eq!(disk.fault(), "Read-only file system");
        };
        tokio::select! {
            biased;
            () = disk.watch(&env) => {}
            () = story => {}
        }
    }
}
