//! The engine's errors.

use std::io::ErrorKind;
use std::sync::Arc;

use thiserror::Error;

/// The engine could not do what was asked.
#[derive(Debug, Error)]
pub enum EngineError {
    /// The keeper refused, or cannot be reached.
    #[error(transparent)]
    Keeper(#[from] skep_keeper::Error),
    /// The image store failed.
    #[error(transparent)]
    Image(#[from] skep_image::Error),
    /// The node does not have the image, and cannot pull it (the first words are Docker's).
    #[error("No such image: {image} is not on this node, and it cannot be pulled: {source}")]
    Pull {
        /// The image's name.
        image: String,
        source: Arc<skep_transfer::TransferError>,
    },
    /// The node does not have the image, and did not get it from other nodes.
    #[error("No such image: {image} is not on this node: {reason}")]
    Fetch {
        /// The image's name.
        image: String,
        /// Why it did not arrive.
        reason: String,
    },
    /// A volume could not be copied.
    #[error(transparent)]
    Copy(#[from] skep_snapshot::Error),
    /// A snapshot was given up at the limit of its freeze.
    #[error("{0}")]
    FreezeLimit(String),
    /// The network failed.
    #[error(transparent)]
    Network(#[from] skep_network::NetworkError),
    /// A file or directory of the engine cannot be used.
    #[error("{what}: {source}")]
    File {
        /// The action and its file.
        what: String,
        /// Why it failed.
        source: std::io::Error,
    },
    /// There is no such container.
    #[error("No such container: {0}")]
    NoContainer(String),
    /// The reference matches several containers.
    #[error("container {0} is ambiguous: several ids start with it")]
    Ambiguous(String),
    /// A container has no such file (in Docker's words).
    #[error("Could not find the file {path} in container {container}")]
    NoFile {
        path: String,
        /// The container, as it was asked for.
        container: String,
    },
    /// A container's files cannot be changed at this place.
    #[error("{0}")]
    ReadOnly(String),
    /// A blocking call was lost, because the daemon shuts down.
    #[error("the daemon is shutting down")]
    Stopped,
    /// The container's state does not allow this.
    #[error("{0}")]
    State(String),
    /// The request is not valid.
    #[error("{0}")]
    Invalid(String),
    /// The node does not have a device that is asked for.
    #[error("{0}")]
    Device(String),
    /// A spec is not valid.
    #[error(transparent)]
    Spec(#[from] skep_model::Invalid),
    /// Another container has the name (in Docker's words).
    #[error(
        "Conflict. The container name \"/{name}\" is already in use by container \"{container}\". You have to remove (or rename) that \
         container to be able to reuse that name."
    )]
    NameTaken {
        name: String,
        /// The other container's id.
        container: String,
    },
    /// A container's command could not be run.
    #[error("{}", not_run(reason, *exit_code))]
    Start {
        reason: String,
        /// The exit code to show, e.g. 127 for a command that is not there.
        exit_code: i32,
    },
    /// A port of this host is already in use.
    #[error(transparent)]
    Port(#[from] skep_network::PortInUse),
    /// The container cannot be attached to a network of the swarm.
    #[error(transparent)]
    Attach(#[from] AttachError),
    /// The node's database failed.
    #[error(transparent)]
    Database(#[from] skep_durable::Error),
    /// There is no such network.
    #[error("network {0} not found")]
    NoNetwork(String),
    /// There is no such volume.
    #[error("get {0}: no such volume")]
    NoVolume(String),
    /// Containers use the volume (in Docker's words).
    #[error("remove {name}: volume is in use - [{}]", containers.join(", "))]
    VolumeInUse {
        /// The volume.
        name: String,
        /// The containers' ids.
        containers: Vec<String>,
    },
    /// The node has no room for another container.
    #[error("{0}")]
    NoRoom(String),
    /// An operation does not finish.
    #[error("{0}")]
    Stuck(String),
}

/// Adds the words from which Docker's client derives the exit code.
fn not_run(reason: &str, exit_code: i32) -> String {
    match exit_code {
        127 => format!("{reason}: executable file not found"),
        126 if !reason.contains("permission denied") => format!("{reason}: permission denied"),
        _ => reason.to_owned(),
    }
}

impl EngineError {
    /// Turns the keeper's error for a command into one with the matching exit code.
    pub(crate) fn of_start(self) -> Self {
        match self {
            Self::Keeper(skep_keeper::Error::Refused(failure)) => {
                Self::Start { exit_code: failure.kind.exit_code(), reason: failure.message }
            }
            other => other,
        }
    }

    /// The exit code to show if a command could not be run; none for other errors.
    pub fn exit_code(&self) -> Option<i32> {
        match self {
            Self::Start { exit_code, .. } => Some(*exit_code),
            _ => None,
        }
    }

    pub(crate) fn file(what: impl Into<String>) -> impl FnOnce(std::io::Error) -> Self {
        move |source| match source.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Self::NoRoom(format!(
                "{}: the disk is full: remove containers, images or files that are not needed",
                what.into()
            )),
            _ => Self::File { what: what.into(), source },
        }
    }
}

impl From<skep_runtime::Lost> for EngineError {
    fn from(_: skep_runtime::Lost) -> Self {
        Self::Stopped
    }
}

/// Why a container cannot be attached to a network.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum AttachError {
    /// There is no such network.
    #[error("{0}")]
    NotFound(String),
    /// The managers refused it.
    #[error("{0}")]
    Refused(String),
    /// No manager answers.
    #[error("{0}")]
    Unavailable(String),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_comes_with_its_remedy() {
        let error = |kind: ErrorKind| EngineError::file("write record.json")(kind.into()).to_string();
        let full =
            "write record.json: the disk is full: remove containers, images or files that are not needed";
        assert_eq!(error(ErrorKind::StorageFull), full);
        assert_eq!(error(ErrorKind::NotFound), "write record.json: entity not found");
    }
}
