//! The errors of this crate.

use std::fmt::Display;
use std::io;

/// The result of this crate's calls.
pub type Result<T> = std::result::Result<T, Error>;

/// How a receiver of any version refuses another list of trees than it expects.
pub(crate) const OTHER_TREES: &str = "it should have exactly the volumes";

/// Why a copy was not made.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file or directory cannot be used.
    #[error("cannot {what}: {source}")]
    File {
        /// The action and its file.
        what: String,
        source: io::Error,
    },
    /// The disk is full, or would be.
    #[error("{0}")]
    NoRoom(String),
    /// The caller gave up.
    #[error("the copy was cancelled")]
    Cancelled,
    /// The deadline has passed.
    #[error("the copy did not finish in time")]
    Deadline,
    /// A source that should stand still was written to.
    #[error("{0} changed while its containers stood still: does a program of the host write to it?")]
    Changed(String),
    /// Stored data is not what was written.
    #[error("the copy is damaged: {0}")]
    Damaged(String),
    /// The stream broke.
    #[error("lost the connection to the other node: {0}")]
    Stream(io::Error),
    /// The other side sent what it must not.
    #[error("the transfer is not valid: {0}")]
    Protocol(String),
    /// The other side failed.
    #[error("the other node says: {0}")]
    Peer(String),
    /// The receiver expected other trees than it was offered.
    #[error("the other node says: {0}")]
    OtherTrees(String),
}

impl Error {
    /// Whether the receiver expected other trees than it was offered.
    pub fn expects_other_trees(&self) -> bool {
        matches!(self, Self::OtherTrees(_))
    }

    /// The protocol carries only the text of the other side's failure.
    pub(crate) fn from_peer(text: String) -> Self {
        if text.contains(OTHER_TREES) { Self::OtherTrees(text) } else { Self::Peer(text) }
    }

    pub(crate) fn protocol(text: impl Display) -> Self {
        Self::Protocol(text.to_string())
    }
}

/// Adds the failed action to a system error.
pub(crate) trait ActionContext<T> {
    /// `what` completes "cannot …".
    fn doing<M: Display>(self, what: impl FnOnce() -> M) -> Result<T>;
}

impl<T, E: Into<io::Error>> ActionContext<T> for std::result::Result<T, E> {
    fn doing<M: Display>(self, what: impl FnOnce() -> M) -> Result<T> {
        self.map_err(|error| {
            let (source, what): (io::Error, _) = (error.into(), what().to_string());
            match source.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                    Error::NoRoom(format!("cannot {what}: the disk is full"))
                }
                _ => Error::File { what, source },
            }
        })
    }
}
