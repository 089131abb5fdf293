//! What a point in time needs of the containers that write to its volumes.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use skep_keeper::config::ProcessConfig;

use crate::containers::exec::run_program::{ContainerExec, ProgramResult};
use crate::error::EngineError;

#[async_trait]
pub(crate) trait Writers: fmt::Debug + Send + Sync {
    /// Runs a program in a container, and kills it at the limit.
    async fn run(
        &self,
        id: &str,
        process: &ProcessConfig,
        limit: Duration,
    ) -> Result<ProgramResult, EngineError>;

    /// Freezes containers for at most `limit`, and returns the number of the freeze. Blocks.
    fn freeze(&self, ids: &[String], limit: Duration) -> skep_keeper::Result<u64>;

    /// Returns whether the freeze held all the time. Blocks.
    fn thaw(&self, freeze: u64) -> skep_keeper::Result<bool>;
}

#[async_trait]
impl Writers for ContainerExec {
    async fn run(
        &self,
        id: &str,
        process: &ProcessConfig,
        limit: Duration,
    ) -> Result<ProgramResult, EngineError> {
        self.run_in(id, process, limit).await
    }

    fn freeze(&self, ids: &[String], limit: Duration) -> skep_keeper::Result<u64> {
        self.keeper.blocking(|client| client.freeze(ids, limit))
    }

    fn thaw(&self, freeze: u64) -> skep_keeper::Result<bool> {
        self.keeper.blocking(|client| client.thaw(freeze))
    }
}
