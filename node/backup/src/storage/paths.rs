//! Paths in a target. They are so plain that no server or file system can read them in a second way.

use crate::{Error, Result};

/// S3's limit for a key.
const PATH_MAX: usize = 1024;

pub(crate) fn is_plain(path: &str) -> bool {
    let is_letter = |letter: u8| letter.is_ascii_alphanumeric() || b"._-=@".contains(&letter);
    // A segment of dots alone, or an empty one, may lead elsewhere.
    let is_name = |name: &str| name.bytes().all(is_letter) && name.bytes().any(|letter| letter != b'.');
    path.len() <= PATH_MAX && path.split('/').all(is_name)
}

pub(crate) fn check_path(path: &str) -> Result<()> {
    if is_plain(path) {
        return Ok(());
    }
    let start: String = path.chars().take(100).collect();
    Err(Error::Invalid(format!(
        "{start:?} is not a valid path in a backup target: use names of letters, digits and ._-=@ with / between them"
    )))
}

/// Either may be empty.
pub(crate) fn join(directory: &str, path: &str) -> String {
    let slash = if directory.is_empty() || path.is_empty() { "" } else { "/" };
    format!("{directory}{slash}{path}")
}
