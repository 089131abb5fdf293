//! What a point in time needs of the containers that write to its volumes.

use std::fmt;
use std::os::fd::OwnedFd;
use std::time::Duration;

use skep_keeper::config::ProcessConfig;
use skep_macros::boxed_async;

use crate::containers::exec::run_program::{ContainerExec, ProgramResult};
use crate::error::EngineError;

#[boxed_async]
pub(crate) trait Writers: fmt::Debug + Send + Sync {
    /// As [`ContainerExec::run_with_output`].
    async fn run(
        &self,
        id: &str,
        process: &ProcessConfig,
        limit: Duration,
        output: Option<OwnedFd>,
    ) -> Result<ProgramResult, EngineError>;

    /// Freezes containers for at most `limit`, and returns the number of the freeze. Blocks.
    fn freeze(&self, ids: &[String], limit: Duration) -> skep_keeper::Result<u64>;

    /// Returns whether the freeze held all the time. Blocks.
    fn thaw(&self, freeze: u64) -> skep_keeper::Result<bool>;
}

#[boxed_async]
impl Writers for ContainerExec {
    async fn run(
        &self,
        id: &str,
        process: &ProcessConfig,
        limit: Duration,
        output: Option<OwnedFd>,
    ) -> Result<ProgramResult, EngineError> {
        self.run_with_output(id, process, limit, output).await
    }

    fn freeze(&self, ids: &[String], limit: Duration) -> skep_keeper::Result<u64> {
        self.keeper.blocking(|client| client.freeze(ids, limit))
    }

    fn thaw(&self, freeze: u64) -> skep_keeper::Result<bool> {
        self.keeper.blocking(|client| client.thaw(freeze))
    }
}

/// How a command has failed, as the end of a sentence; none if it has not.
pub(super) fn failure_of(ended: Result<ProgramResult, EngineError>, limit: Duration) -> Option<String> {
    let failure = match ended {
        Ok(ended) => match ended.exit_code {
            Some(0) => return None,
            Some(code) => format!("ended with exit code {code}: {}", ended.text()),
            None => format!("did not finish within {limit:?}: {}", ended.text()),
        },
        Err(error) => format!("could not be run: {error}"),
    };
    Some(failure.trim_end_matches([':', ' ']).to_owned())
}
