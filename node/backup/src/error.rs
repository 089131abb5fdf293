//! What can go wrong, in an operator's words.

use std::fmt::Display;
use std::io;

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// No message contains a key, credentials or a signed URL.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("cancelled")]
    Cancelled,
    /// A location, key, path or name is not well formed.
    #[error("{0}")]
    Invalid(String),
    #[error("the backup target has been used before, so its key is needed")]
    KeyNeeded,
    #[error("this is not the key of the backup target")]
    WrongKey,
    /// The place has no marker file.
    #[error("{0} is not a backup target; if it is on a file server, check that it is mounted")]
    NoTarget(String),
    #[error("the target has no backups under this name")]
    NoRepository,
    #[error("there is no backup {0}")]
    NoSnapshot(String),
    /// A file is not in the storage.
    #[error("{0} is missing on the backup target")]
    Missing(String),
    /// Another process has a lock that excludes ours, or ours was lost. A later attempt may succeed.
    #[error("the backups are locked: {0}")]
    Locked(String),
    #[error("the backup target is full: {0}")]
    Full(String),
    #[error("the backup target cannot be reached: {0}")]
    Unreachable(String),
    #[error("the backup target refused to {0}")]
    Refused(String),
    #[error("the backup target is damaged: {0}")]
    Damaged(String),
    /// The result of a verification that has found damage. `intact` has the ids of the backups that can still be restored.
    #[error("the backup target is damaged: {findings}")]
    FailedVerification { findings: String, intact: Vec<String> },
    /// The files that are backed up or restored cannot be read or written.
    #[error("{0}")]
    Local(String),
    #[error("{0}")]
    Other(String),
}

impl Error {
    /// A failure of the caller's own, such as that of a [`Signer`](crate::Signer). Signing is then tried again.
    pub fn other(text: impl Display) -> Self {
        Self::Other(text.to_string())
    }

    pub(crate) fn local(action: &str, path: impl Display, error: impl Into<io::Error>) -> Self {
        Self::Local(format!("cannot {action} {path}: {}", error.into()))
    }

    /// Whether the target answered, but without the bytes that should be there.
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::Damaged(_) | Self::Missing(_))
    }
}

/// Turns damage into `None`, for callers that can do without what they tried to read.
pub(crate) fn unless_damaged<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.is_damage() => Ok(None),
        other => other.map(Some),
    }
}

/// The first few items, for a message.
pub(crate) fn some_of(items: &[String]) -> String {
    const SHOWN: usize = 10;
    match items.split_at_checked(SHOWN) {
        Some((first, rest)) if !rest.is_empty() => format!("{} and {} more", first.join(", "), rest.len()),
        _ => items.join(", "),
    }
}
