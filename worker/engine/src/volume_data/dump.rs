//! Runs the command whose output is the backup of a volume.

use std::os::fd::OwnedFd;

use skep_keeper::config::ProcessConfig;
use skep_model::limits;

use super::VolumeData;
use super::data::Result;
use super::writers::failure_of;
use crate::containers::model::container::Container;
use crate::error::EngineError;

impl VolumeData {
    /// Runs a command in the oldest container that writes to the volume, with this standard output. Dropping the future kills it.
    ///
    /// # Errors
    /// If no container runs on the volume, or the command does not exit with 0.
    pub async fn dump(&self, volume: &str, command: &[String], output: OwnedFd) -> Result<()> {
        let only_reads = |container: &Container| {
            container.info.mounts.iter().filter(|mount| mount.name == volume).all(|mount| mount.read_only)
        };
        let running = self.running_users(&[volume.to_owned()]);
        let Some(container) = running.iter().min_by_key(|container| only_reads(container)) else {
            return Err(EngineError::State(format!(
                "the backup command cannot run: no running container mounts {volume}"
            )));
        };
        let process = ProcessConfig { args: command.to_vec(), ..container.info.programs.base.clone() };
        let ended = self.writers.run(&container.info.id, &process, limits::DUMP_MAX, Some(output)).await;
        match failure_of(ended, limits::DUMP_MAX) {
            Some(failure) => {
                Err(EngineError::State(format!("the backup command, in {}, {failure}", container.info.name)))
            }
            None => Ok(()),
        }
    }
}
