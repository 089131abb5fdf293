//! What the commands need of the daemon's crates. The program provides it, so that this crate need not wait for those.

use std::any::Any;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use futures::future::LocalBoxFuture;
use skep_backup::{Error, Target, TargetKey};
use skep_client::Failure;
use skep_model::Timestamp;
use skep_rest::{Backup, BackupRepository};

use crate::DaemonSettings;

static PROVIDED: OnceLock<DaemonCode> = OnceLock::new();

/// Reads the daemon's settings again.
type Reread<'a> = &'a dyn Fn() -> Result<DaemonSettings, String>;
/// Lists what a backup target has under a name.
type List<T> = fn(&Target, &TargetKey, &str) -> Result<Vec<T>, Error>;

/// The functions of the daemon's crates that commands call.
#[derive(Clone, Copy, Debug)]
pub struct DaemonCode {
    /// Comes before anything else in `skep daemon`, because it may start the program again.
    pub prepare: fn(),
    /// Runs the daemon until it is stopped.
    pub run: fn(DaemonSettings, Reread<'_>) -> Result<(), String>,
    /// Checks what only the daemon can.
    pub validate: fn(DaemonSettings) -> Result<(), String>,
    /// The exit code for settings that are not valid.
    pub invalid_configuration: u8,
    /// Removes what the daemon has created on this host. The flag keeps its data.
    pub purge: fn(DaemonSettings, bool) -> LocalBoxFuture<'static, Result<(), String>>,
    /// The repositories of the volume with this name, or all if it is empty.
    pub repositories: List<BackupRepository>,
    /// The backups in the repository at this path.
    pub backups: List<Backup>,
    /// The backup that the user's id or time means, now. The error says what is missing.
    pub choose_backup: for<'b> fn(&'b [Backup], &str, Timestamp) -> Result<&'b Backup, String>,
    /// Downloads the swarm's state with this id into a new directory below the given one.
    pub read_swarm: fn(&Target, &TargetKey, &str, &Path) -> Result<SavedSwarm, Error>,
}

/// A swarm's state, downloaded from a backup target.
#[derive(Debug)]
pub struct SavedSwarm {
    pub time: jiff::Timestamp,
    /// The name that the target has in it.
    pub target: String,
    pub state: PathBuf,
    /// None if it needs none. The state is of use even if they cannot be read.
    pub images: Option<Result<PathBuf, Error>>,
    /// Deletes the files when it is dropped.
    pub owner: Box<dyn Any + Send>,
}

impl DaemonCode {
    /// Makes it the code that commands call. The program does this before it runs one.
    pub fn provide(self) {
        PROVIDED.get_or_init(|| self);
    }

    pub(crate) fn get() -> Result<&'static Self, Failure> {
        PROVIDED.get().ok_or_else(|| Failure::Invalid("this program does not contain the daemon".into()))
    }
}
