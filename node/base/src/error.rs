//! The errors with which the daemon fails to start.

use std::io;
use std::path::{Path, PathBuf};

use thiserror::Error;

/// Why the daemon cannot start or continue.
#[derive(Debug, Error)]
pub enum DaemonError {
    /// It does not run as root.
    #[error("the daemon must run as root to use namespaces, mounts and cgroups: start it with sudo")]
    NotRoot,
    /// An option is wrong.
    #[error("{0}")]
    Option(String),
    /// Another daemon uses the pid file.
    #[error("another skep daemon (process {pid}) runs with the pid file {}; stop it, or give this one its own --pidfile, --exec-root and --data-root", path.display())]
    Running {
        /// The file.
        path: PathBuf,
        /// The process id in the file.
        pid: String,
    },
    /// Another daemon uses the socket.
    #[error("another daemon listens on {}; stop it, or give this one another socket with --host", path.display())]
    SocketInUse {
        /// The socket.
        path: PathBuf,
    },
    /// A file or directory cannot be used.
    #[error("{what}: {source}")]
    File {
        /// The action and the file.
        what: String,
        /// Why it failed.
        source: io::Error,
    },
    /// The node's database cannot be used.
    #[error("the node's database: {0}")]
    Database(#[from] skep_durable::Error),
    /// The node's own records cannot be parsed.
    #[error("the node's records in {} cannot be read ({reason}); they are of another version of skep, or damaged", path.display())]
    Records {
        /// The database's directory.
        path: PathBuf,
        reason: String,
    },
    /// The member's keys cannot be used.
    #[error(transparent)]
    Keys(Box<dyn std::error::Error + Send + Sync>),
    /// The engine cannot be started or ended.
    #[error("the containers: {0}")]
    Engine(#[from] skep_engine::EngineError),
    /// The image store cannot be used.
    #[error("the image store: {0}")]
    Images(#[from] skep_image::Error),
    /// A setting for registries is malformed.
    #[error(transparent)]
    Registries(#[from] skep_registry::Error),
}

impl DaemonError {
    pub fn file(what: &str, path: &Path) -> impl FnOnce(io::Error) -> Self + use<> {
        let what = format!("{what} {}", path.display());
        move |source| Self::File { what, source }
    }
}
