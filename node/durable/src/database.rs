//! Opens the database.

use std::fs::File;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use crate::commit::OpenDatabase;
use crate::error::Error;
use crate::guard;
use crate::reserve;
use crate::tree::Tree;

/// How often to try for sled's lock. sled's threads may hold it briefly after this process has closed the
/// database.
const LOCK_TRIES: u32 = 150;
/// The pause between two tries.
const LOCK_PAUSE: Duration = Duration::from_millis(20);
/// Size of sled's page cache, in bytes. A node's metadata takes a few MiB.
const CACHE_BYTES: u64 = 16 << 20;

/// A durable key-value database in one directory. Clones share it. It closes when the last clone and the last
/// tree are dropped.
#[derive(Clone)]
pub struct Database {
    store: Arc<OpenDatabase>,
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
        let directory = directory.as_ref();
        let io = |source| Error::Io { directory: directory.to_path_buf(), source };
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(io)?;
        match Self::open_files(directory) {
            Err(Error::Io { source, .. }) if reserve::is_full(&source) && reserve::release(directory) => {
                Self::open_files(directory)
            }
            opened => {
                reserve::keep(directory);
                opened
            }
        }
    }

    fn open_files(directory: &Path) -> Result<Self, Error> {
        let io = |source| Error::Io { directory: directory.to_path_buf(), source };
        let sled = open_sled(directory)?;
        let file = File::options().read(true).write(true).open(directory.join("db")).map_err(io)?;
        let store = OpenDatabase::new(directory.to_path_buf(), sled, file);
        // A killed process may have left writes that are only in the kernel's page cache. They must be on
        // disk before anybody reads them.
        store.sync()?;
        sync_directory(directory).map_err(io)?;
        Ok(Self { store: Arc::new(store) })
    }

    /// Opens a tree by name, or creates it. Each tree has its own keys.
    ///
    /// # Errors
    /// When sled cannot read or write its files.
    pub fn tree(&self, name: &str) -> Result<Tree, Error> {
        let inner = guard::call(&self.store.directory, || self.store.sled.open_tree(name))?;
        Ok(Tree::new(self.store.clone(), inner))
    }
}

fn open_sled(directory: &Path) -> Result<sled::Db, Error> {
    for _ in 0..LOCK_TRIES {
        let config = sled::Config::new().path(directory).flush_every_ms(None).cache_capacity(CACHE_BYTES);
        match guard::call(directory, || config.open()) {
            Err(Error::Io { source, .. }) if is_locked(&source) => std::thread::sleep(LOCK_PAUSE),
            other => return other,
        }
    }
    Err(Error::InUse { directory: directory.to_path_buf() })
}

/// When another process holds the lock, sled reports an error of kind `Other` with this text.
fn is_locked(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::WouldBlock || error.to_string().contains("could not acquire lock")
}

/// sled syncs neither its configuration file nor the directory.
fn sync_directory(directory: &Path) -> io::Result<()> {
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            File::open(entry.path())?.sync_all()?;
        }
    }
    skep_files::sync_directory(directory)?;
    skep_files::sync_parent(directory)
}
