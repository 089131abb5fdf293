//! Runs the commands of a backup: those before its snapshot, and the one whose output takes the place of that.

use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use skep_keeper::config::ProcessConfig;
use skep_model::{OrderReport, limits};

use super::VolumeData;
use super::data::{Result, SERVICE_LABEL};
use super::writers::failure_of;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

/// A command, and where it may run.
#[derive(Clone, Debug)]
pub struct BackupCommand {
    pub words: Vec<String>,
    /// The container must mount this.
    pub volume: String,
    /// As in [`skep_model::BackupPlace::runs_in`].
    pub runs_in: Vec<String>,
}

impl BackupCommand {
    fn process_in(&self, container: &Container) -> ProcessConfig {
        ProcessConfig { args: self.words.clone(), ..container.info.programs.base.clone() }
    }
}

impl VolumeData {
    /// Runs a command in the oldest container that writes to the volume, with this standard output. Dropping the future kills it.
    ///
    /// # Errors
    /// If no container runs on the volume, or the command does not exit with 0.
    pub async fn dump(&self, command: &BackupCommand, output: OwnedFd) -> Result<()> {
        let volume = &command.volume;
        let only_reads = |container: &Container| {
            container.info.mounts.iter().filter(|mount| mount.name == *volume).all(|mount| mount.read_only)
        };
        let Some(container) = self.containers_for(command).into_iter().min_by_key(|it| only_reads(it)) else {
            return Err(EngineError::State(format!(
                "the backup command cannot run: no running task of its stack mounts {volume}"
            )));
        };
        let process = command.process_in(&container);
        let ended = self.writers.run(&container.info.id, &process, limits::DUMP_MAX, Some(output)).await;
        match failure_of(ended, limits::DUMP_MAX) {
            Some(failure) => Err(EngineError::State(format!(
                "{} {}, {failure}",
                OrderReport::DUMP_FAILED,
                container.info.name
            ))),
            None => Ok(()),
        }
    }

    /// Skips the command if no container runs.
    pub(super) async fn run_before(&self, command: &BackupCommand, limit: Duration) -> Result<()> {
        let Some(container) = self.containers_for(command).into_iter().next() else { return Ok(()) };
        let (writers, id, process) =
            (Arc::clone(&self.writers), container.info.id.clone(), command.process_in(&container));
        // In a task of its own, so that the command is killed at its limit even if this future is dropped.
        let ran = tokio::spawn(async move { writers.run(&id, &process, limit, None).await });
        let Some(failure) = failure_of(ran.await.map_err(|_| EngineError::Stopped)?, limit) else {
            return Ok(());
        };
        let name = &container.info.name;
        Err(EngineError::State(format!("{} {name}, {failure}", OrderReport::BEFORE_FAILED)))
    }

    /// Those in which the command can run now, the oldest task first.
    fn containers_for(&self, command: &BackupCommand) -> Vec<Arc<Container>> {
        let mut users = self.users(std::slice::from_ref(&command.volume));
        users.retain(|user| {
            let service = user.info.labels.get(SERVICE_LABEL);
            let is_allowed =
                command.runs_in.is_empty() || service.is_some_and(|name| command.runs_in.contains(name));
            let is_running = user.state.read(|state| state.phase == Phase::Running && !state.paused);
            is_allowed && is_running && user.damage.is_none()
        });
        users
    }
}
