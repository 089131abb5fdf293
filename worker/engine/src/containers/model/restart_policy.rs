//! When a standalone container is started again by itself.

use serde::{Deserialize, Serialize};
use skep_model::RestartMode;

/// When a container is started again by itself. Part of its record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restarts {
    /// The policy.
    pub mode: StoredMode,
    /// True if a user has stopped it, or its first start failed.
    pub stopped: bool,
    /// How often it was started by itself since a user started it.
    pub count: u64,
}

/// [`RestartMode`] as stored on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoredMode {
    #[default]
    Never,
    /// After a failure, at most this often in a row; 0 for no limit.
    OnFailure(u64),
    Always,
    /// Always, unless a user has stopped it.
    UnlessStopped,
}

impl From<RestartMode> for StoredMode {
    fn from(mode: RestartMode) -> Self {
        match mode {
            RestartMode::Never => Self::Never,
            RestartMode::OnFailure(most) => Self::OnFailure(most),
            RestartMode::Always => Self::Always,
            RestartMode::UnlessStopped => Self::UnlessStopped,
        }
    }
}

impl Restarts {
    /// Whether a container that has ended is to be started again.
    pub(crate) fn wanted(&self, exit_code: i32) -> bool {
        !self.stopped
            && match self.mode {
                StoredMode::Never => false,
                StoredMode::OnFailure(most) => exit_code != 0 && (most == 0 || self.count < most),
                StoredMode::Always | StoredMode::UnlessStopped => true,
            }
    }
}
