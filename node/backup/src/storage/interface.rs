//! What a repository needs of a storage.

use bytes::Bytes;

use crate::{Error, Progress, Result};

/// Files below a root. Paths are relative to it. Every call ends with [`Error::Cancelled`] if its progress says so.
pub trait Storage: Send + Sync {
    /// # Errors
    /// [`Error::Missing`] if there is no such file; [`Error::Damaged`] if it is too long or too short for the part.
    fn get(&self, path: &str, part: ReadRange, progress: &Progress) -> Result<Vec<u8>>;

    /// Stores a file durably, whole or not at all.
    ///
    /// # Errors
    /// If that is not certain. The file may be there all the same.
    fn put(&self, path: &str, bytes: Bytes, progress: &Progress) -> Result<()>;

    /// # Errors
    /// If the file may still be there.
    fn delete(&self, path: &str, progress: &Progress) -> Result<()>;

    /// All files at any depth below a directory, in any order.
    ///
    /// # Errors
    /// If the list may be incomplete. A directory that does not exist is empty.
    fn list(&self, directory: &str, progress: &Progress) -> Result<Vec<ListedFile>>;
}

/// What to read of a file.
#[derive(Debug, Clone, Copy)]
pub enum ReadRange {
    Whole { max_bytes: u64 },
    Range { offset: u64, length: u64 },
}

impl ReadRange {
    pub(super) fn max_bytes(self) -> u64 {
        match self {
            Self::Whole { max_bytes: length } | Self::Range { length, .. } => length,
        }
    }

    /// Checks the number of bytes that were found for this part.
    pub(super) fn check(self, path: &str, found: u64) -> Result<()> {
        match self {
            _ if found > self.max_bytes() => Err(Error::Damaged(format!("{path} is too long"))),
            Self::Range { length, .. } if found < length => {
                Err(Error::Damaged(format!("{path} is too short")))
            }
            _ => Ok(()),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedFile {
    pub path: String,
    pub size_bytes: u64,
}

/// The files and the paths of the directories that one listing found.
#[derive(Default)]
pub(crate) struct Children {
    pub(crate) files: Vec<ListedFile>,
    pub(crate) directories: Vec<String>,
}
