//! Temporary directories for things that are not part of the store yet.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use crate::Error;

/// A directory that is deleted when this is dropped, with everything that was not moved out of it. After a
/// crash it is removed when the store is opened.
#[derive(Debug)]
pub(crate) struct TemporaryDirectory {
    path: PathBuf,
}

impl TemporaryDirectory {
    /// Creates a new empty directory in `parent`.
    pub(crate) fn new(parent: &Path) -> Result<Self, Error> {
        static NUMBER: AtomicU64 = AtomicU64::new(0);
        fs::create_dir_all(parent).map_err(Error::file(format!("create {}", parent.display())))?;
        loop {
            let path = parent.join(NUMBER.fetch_add(1, Ordering::Relaxed).to_string());
            match fs::create_dir(&path) {
                Ok(()) => return Ok(Self { path }),
                // An earlier daemon left it, and it could not be removed.
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                Err(error) => return Err(Error::file(format!("create {}", path.display()))(error)),
            }
        }
    }

    /// A path in this directory.
    pub(crate) fn join(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    /// Creates a new directory inside.
    pub(crate) fn directory(&self, name: &str) -> Result<PathBuf, Error> {
        let path = self.join(name);
        fs::create_dir(&path).map_err(Error::file(format!("create {}", path.display())))?;
        Ok(path)
    }
}

impl Drop for TemporaryDirectory {
    fn drop(&mut self) {
        // What cannot be removed now is removed when the store is opened again.
        let _ = skep_files::remove(&self.path);
    }
}
