//! Errors of the database, with advice for the person who has to fix them.

use std::io;
use std::path::{Path, PathBuf};

use crate::room::is_full;

/// Why a call to the database failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The files are damaged, or sled panicked.
    #[error(
        "the database in {} is damaged: {reason}. Stop the daemon and move that directory away. It then starts with an \
         empty database: the node stays in its swarm, keeps its containers and volumes, and gets its tasks from the managers",
        directory.display()
    )]
    Damaged {
        /// The database's directory.
        directory: PathBuf,
        /// What sled reported.
        reason: String,
    },
    /// Another process has the database open.
    #[error("the database in {} is in use by another process: is another skep daemon running on it?", directory.display())]
    InUse {
        /// The database's directory.
        directory: PathBuf,
    },
    /// The operating system reported an error. After a failed write the database refuses all writes until it
    /// is opened again. A full disk is an exception: writes work again once there is space.
    #[error("the database in {} could not be written or read: {}", directory.display(), reason(source))]
    Io {
        /// The database's directory.
        directory: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// An earlier write or sync failed, so nobody knows what is on disk.
    #[error(
        "the database in {} stopped after a failed write ({cause}): repair the disk, then restart the daemon",
        directory.display()
    )]
    Stopped {
        /// The database's directory.
        directory: PathBuf,
        /// The first failure.
        cause: String,
    },
    /// Any other error that sled reported.
    #[error("the database in {} reported an error: {reason}", directory.display())]
    Refused {
        /// The database's directory.
        directory: PathBuf,
        /// What sled reported.
        reason: String,
    },
}

impl Error {
    pub(crate) fn io(directory: &Path) -> impl Fn(io::Error) -> Self {
        |source| Self::Io { directory: directory.to_owned(), source }
    }

    pub(crate) fn is_disk_full(&self) -> bool {
        matches!(self, Self::Io { source, .. } if is_full(source))
    }
}

/// The operating system's reason. The remedy for a full disk comes with it, because users meet that error in normal use.
fn reason(source: &io::Error) -> String {
    if is_full(source) {
        "the disk is full: remove files that are not needed".to_owned()
    } else {
        source.to_string()
    }
}
