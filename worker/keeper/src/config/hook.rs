//! Programs of the node that run while a container is created.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// A program of the node that prepares a container: a hook `createContainer` of the OCI runtime specification.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hook {
    /// The program.
    pub path: PathBuf,
    /// Its arguments, with its name as the first one.
    pub args: Vec<String>,
    /// Its whole environment, `NAME=value`.
    pub env: Vec<String>,
    /// Seconds after which it is killed; none for the default.
    pub timeout_s: Option<u64>,
}
