//! Hands the logs of tasks to the store that keeps them beyond rotation and removal.

use std::io;
use std::sync::Arc;

use sha2::{Digest, Sha256};
use skep_logstore::{ContainerLog, TaskFailure};
use skep_model::{SERVICE_ID_LABEL, ServiceId, TaskSpec};

use super::read::ContainerLogs;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::error::EngineError;
use crate::host::disk_space::DiskSpace;

/// What kept logs may take of a disk that is short of room: this part of it, up to so many bytes. They may tell what filled it.
const RESERVE_PARTS: u64 = 100;
const RESERVE_BYTES_MAX: u64 = 64 << 20;

impl ContainerLogs {
    /// The logs of a service's containers.
    ///
    /// # Errors
    /// If it has containers, and none of them stores its output.
    pub fn of_service(&self, service: ServiceId) -> Result<Vec<ContainerLog>, EngineError> {
        let (mut all, id) = (self.table.all(), service.to_string());
        all.retain(|one| one.info.task.is_some() && one.info.labels.get(SERVICE_ID_LABEL) == Some(&id));
        if !all.is_empty() && all.iter().all(|one| !one.info.logs) {
            return Err(EngineError::State("configured logging driver does not support reading".into()));
        }
        Ok(all.iter().filter_map(|container| self.of_task(container)).collect())
    }

    /// Keeps the files that the keeper has begun since the last call. Returns whether there were any. Blocks.
    ///
    /// # Errors
    /// The first failure; the other logs are kept all the same.
    pub fn keep_new_files(&self) -> io::Result<bool> {
        let kept =
            self.table.all().into_iter().filter_map(|one| self.of_task(&one)).map(|log| self.kept.keep(&log));
        kept.collect::<Vec<_>>().into_iter().try_fold(false, |any, new| Ok(any | new?))
    }

    /// Halves the kept logs if the disk is short of room. Blocks.
    ///
    /// # Errors
    /// If a file cannot be removed.
    pub fn make_room(&self) -> io::Result<()> {
        let (_, used) = self.kept.usage();
        let Some(disk) = (used > 0).then(|| DiskSpace::of(self.kept.root())).transpose()? else {
            return Ok(());
        };
        let reserve = (disk.bytes / RESERVE_PARTS).min(RESERVE_BYTES_MAX);
        if !disk.is_short() || used <= reserve {
            return Ok(());
        }
        tracing::warn!(bytes = used, "the disk is short of room: removing the oldest of the kept logs");
        self.kept.shrink_to((used / 2).max(reserve))
    }

    /// Calls `remove`, which removes a container's files, and keeps its log if that is possible. Blocks.
    pub(crate) fn keep_beyond<T>(&self, id: &str, remove: impl FnOnce() -> T) -> T {
        let Some(log) = self.table.get(id).and_then(|container| self.of_task(&container)) else {
            return remove();
        };
        if let Err(error) = self.kept.keep(&log) {
            tracing::warn!(service = log.service_name, task = %log.task, %error, "cannot keep the log of a task");
        }
        let removed = remove();
        self.kept.release(log.service);
        removed
    }

    /// Remembers that a task has failed, and returns the last lines of its output.
    pub(crate) async fn note_failure(&self, container: &Container, spec: &TaskSpec) -> Vec<String> {
        let lines = self.log_tail(container).await.unwrap_or_else(|error| {
            tracing::debug!(container = container.info.id, %error, "the last lines of its output cannot be read");
            Vec::new()
        });
        let Some(log) = self.of_task(container) else { return lines };
        let state = container.state.get();
        let failure = TaskFailure {
            at_ns: if state.phase == Phase::Exited { state.finished_ns } else { self.env.now().as_nanos() },
            exit_code: state.exit_code,
            out_of_memory: state.oom_killed,
            spec: hex::encode(&Sha256::digest(format!("{spec:?}"))[..8]),
            last_lines: lines.clone(),
        };
        let kept = Arc::clone(&self.kept);
        if let Ok(Err(error)) = skep_runtime::spawn_blocking(move || kept.note_failure(&log, failure)).await {
            tracing::warn!(container = container.info.name, %error, "cannot note the failure of a task");
        }
        lines
    }

    fn of_task(&self, container: &Container) -> Option<ContainerLog> {
        let info = Some(&container.info).filter(|info| info.logs)?;
        let task = info.task_id()?;
        // The name is SERVICE.SLOT.TASK, with the node's id as the slot of a global service.
        let (service_name, slot) = info.name.rsplit_once('.')?.0.rsplit_once('.')?;
        Some(ContainerLog {
            service: info.labels.get(SERVICE_ID_LABEL)?.parse().ok()?,
            service_name: service_name.to_owned(),
            task,
            slot: slot.parse().unwrap_or_default(),
            path: self.log_path(&info.id),
            has_ended: container.state.read(|state| state.phase == Phase::Exited),
        })
    }
}
