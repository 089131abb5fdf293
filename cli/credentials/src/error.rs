//! The errors of reading and storing logins.

use std::io;
use std::path::PathBuf;

use thiserror::Error;

/// Why logins cannot be read or stored. Messages never contain secrets.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// Neither `HOME` nor `DOCKER_CONFIG` is set.
    #[error("there is no home directory for .docker/config.json: set HOME or DOCKER_CONFIG")]
    NoHome,
    /// The file cannot be read or written.
    #[error("{}: {source}", path.display())]
    File {
        /// The path of the file.
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// The file is not in Docker's format. It is left unchanged.
    #[error("{} cannot be read: {reason}", path.display())]
    Malformed {
        /// The path of the file.
        path: PathBuf,
        /// What is wrong, and where.
        reason: String,
    },
    /// A credential helper cannot be started.
    #[error(
        "cannot run the credential helper {program} from {}: {source}. Install it, or remove it from the file",
        path.display()
    )]
    NoProgram {
        /// The program's name, with its prefix.
        program: String,
        /// The file that names the program.
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// A credential helper failed.
    #[error("{program} {action} failed: {reason}")]
    Program {
        /// The program's name, with its prefix.
        program: String,
        /// The action, such as `get`.
        action: &'static str,
        /// The program's own message, or its exit status.
        reason: String,
    },
}
