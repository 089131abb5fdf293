//! Opens the database.

use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::commit::OpenDatabase;
use crate::error::Error;
use crate::tree::Tree;

/// A durable key-value database in one directory. Clones share it. It closes when the last clone and the last
/// tree are dropped.
#[derive(Clone)]
pub struct Database {
    pub(crate) store: Arc<OpenDatabase>,
}

impl std::fmt::Debug for Database {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Database").field("directory", &self.store.directory).finish_non_exhaustive()
    }
}

impl Database {
    /// Opens the database in `directory`, or creates an empty one there (mode 0700).
    ///
    /// # Errors
    /// [`Error::Damaged`] when the files cannot be read, [`Error::InUse`] when another process has the
    /// database open, and [`Error::Io`].
    pub fn open(directory: impl AsRef<Path>) -> Result<Self, Error> {
        Self::open_with(directory.as_ref(), None)
    }

    /// The same, also on a full disk, if `scratch` is a path on another file system that only this database uses. Writes are
    /// then refused until there is room.
    ///
    /// # Errors
    /// As for [`Database::open`].
    pub fn open_with(directory: &Path, scratch: Option<PathBuf>) -> Result<Self, Error> {
        let made = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(directory);
        made.map_err(Error::io(directory))?;
        Ok(Self { store: Arc::new(OpenDatabase::open(directory.to_owned(), scratch)?) })
    }

    /// Opens a tree by name, or creates it. Each tree has its own keys.
    ///
    /// # Errors
    /// When sled cannot read or write its files.
    pub fn tree(&self, name: &str) -> Result<Tree, Error> {
        self.store.read(name, |_| Ok(Tree::new(self.store.clone(), name)))
    }
}
