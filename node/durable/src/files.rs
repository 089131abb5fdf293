//! Opens sled's files. sled cannot do that without writing, so on a full disk it gets a copy of them in another place.
//! Space that was kept for this would not do: a task that fills the disk takes it as soon as it is freed.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use parking_lot::Mutex;

use crate::blobs::Blobs;
use crate::error::Error;
use crate::{guard, room};

/// How often to try for sled's lock. sled's threads may hold it briefly after this process has closed the
/// database.
const LOCK_TRIES: u32 = 150;
/// The pause between two tries.
const LOCK_PAUSE: Duration = Duration::from_millis(20);
/// Size of sled's page cache, in bytes. A node's metadata takes a few MiB.
const CACHE_BYTES: u64 = 16 << 20;

/// sled with its open files.
pub(crate) struct Files {
    pub(crate) sled: sled::Db,
    /// A second descriptor of sled's file. Syncing it writes the whole file to disk, whoever wrote the data.
    pub(crate) file: File,
    blobs: Mutex<Blobs>,
    /// Dropped after sled.
    copy: Option<CopyDirectory>,
}

/// Removes the copy when it is dropped.
struct CopyDirectory(PathBuf);

impl Files {
    /// Opens the files in `directory`; if its disk is full, a copy of them in `scratch`.
    pub(crate) fn open(directory: &Path, scratch: Option<&Path>) -> Result<Self, Error> {
        let Some(scratch) = scratch else { return Self::open_in(directory) };
        if !room::is_enough_to_open(directory) {
            return Self::open_copy(directory, scratch).or_else(|_| Self::open_in(directory));
        }
        match Self::open_in(directory) {
            Err(error) if error.is_disk_full() => Self::open_copy(directory, scratch).map_err(|_| error),
            opened => opened,
        }
    }

    /// Whether they are a copy, to which nothing may be written.
    pub(crate) fn is_copy(&self) -> bool {
        self.copy.is_some()
    }

    /// sled's flush only starts writing to the disk. The data is durable only after the sync of the files.
    pub(crate) fn sync(&self, directory: &Path) -> Result<(), Error> {
        let mut blobs = self.blobs.lock();
        let listed = blobs.list().map_err(Error::io(directory))?;
        guard::call(directory, || self.sled.flush())?;
        blobs.sync(listed).and_then(|()| self.file.sync_data()).map_err(Error::io(directory))
    }

    fn open_in(directory: &Path) -> Result<Self, Error> {
        let sled = open_sled(directory)?;
        let file = File::options().read(true).write(true).open(directory.join("db"));
        let (file, blobs) = (file.map_err(Error::io(directory))?, Mutex::new(Blobs::new(directory)));
        let files = Self { sled, file, blobs, copy: None };
        // A killed process may have left writes that are only in the kernel's page cache. They must be on
        // disk before anybody reads them.
        files.sync(directory)?;
        sync_directory(directory).map_err(Error::io(directory))?;
        Ok(files)
    }

    fn open_copy(directory: &Path, scratch: &Path) -> Result<Self, Error> {
        let copy = CopyDirectory(scratch.to_owned());
        sync_directory(directory).map_err(Error::io(directory))?;
        skep_files::remove(scratch)
            .and_then(|()| copy_files(directory, scratch))
            .map_err(Error::io(scratch))?;
        let files = Self { copy: Some(copy), ..Self::open_in(scratch)? };
        tracing::warn!(directory = %directory.display(), "the disk is full: the database is read-only until there is room");
        Ok(files)
    }
}

impl Drop for CopyDirectory {
    fn drop(&mut self) {
        if let Err(error) = skep_files::remove(&self.0) {
            tracing::warn!(%error, directory = %self.0.display(), "cannot remove the copy of the database");
        }
    }
}

fn open_sled(directory: &Path) -> Result<sled::Db, Error> {
    for _ in 0..LOCK_TRIES {
        remove_leftovers(directory).map_err(Error::io(directory))?;
        let config = sled::Config::new().path(directory).flush_every_ms(None).cache_capacity(CACHE_BYTES);
        match guard::call(directory, || config.open()) {
            Err(Error::Io { source, .. }) if is_locked(&source) => std::thread::sleep(LOCK_PAUSE),
            other => return other,
        }
    }
    Err(Error::InUse { directory: directory.to_path_buf() })
}

/// sled writes a snapshot whenever it opens its files. If a full disk or a crash interrupts that, it takes the unfinished
/// file for the newest snapshot, and reports damage from then on (sled 0.34.7, `read_snapshot` and `get_snapshot_files`).
fn remove_leftovers(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        // Earlier versions kept some free space in `reserve`.
        if path.extension().is_some_and(|end| end == "generating") || path.ends_with("reserve") {
            skep_files::remove(path)?;
        }
    }
    Ok(())
}

/// Copies sled's files, and its directory `blobs`.
fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    fs::DirBuilder::new().mode(0o700).create(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            fs::copy(entry.path(), to.join(entry.file_name()))?;
        } else if entry.file_name() == "blobs" {
            copy_files(&entry.path(), &to.join("blobs"))?;
        }
    }
    Ok(())
}

/// When another process holds the lock, sled reports an error of kind `Other` with this text.
fn is_locked(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::WouldBlock || error.to_string().contains("could not acquire lock")
}

/// sled syncs neither its configuration file nor the directory.
fn sync_directory(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            File::open(entry.path())?.sync_all()?;
        }
    }
    skep_files::sync_directory(directory)?;
    skep_files::sync_parent(directory)
}
