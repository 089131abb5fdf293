//! Group commit: concurrent writers share one sync to disk. A writer that finds no sync running starts one,
//! which covers everything written before it began.

use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Condvar, Mutex, MutexGuard};

use crate::error::Error;
use crate::files::Files;
use crate::preallocation::Preallocation;
use crate::{guard, room};

/// The open database, shared by all its handles.
pub(crate) struct OpenDatabase {
    pub(crate) directory: PathBuf,
    /// Where a copy is read while the disk is too full to open the files.
    scratch: Option<PathBuf>,
    progress: Mutex<CommitProgress>,
    synced: Condvar,
}

#[derive(Default)]
struct CommitProgress {
    /// None if they could not be opened again.
    files: Option<Arc<Files>>,
    /// How often the files were closed. All other fields begin anew then.
    closings: u64,
    preallocation: Preallocation,
    /// Number of writes so far.
    written: u64,
    /// How many of these writes are known to be on disk.
    durable: u64,
    /// Whether a thread is syncing right now.
    syncing: bool,
    /// The first failure. After it, nothing more is written.
    failed: Option<String>,
    /// Whether the disk filled up in the middle of a write. sled then works again only after it is opened anew.
    ran_out: bool,
}

impl OpenDatabase {
    pub(crate) fn open(directory: PathBuf, scratch: Option<PathBuf>) -> Result<Self, Error> {
        let database = Self { directory, scratch, progress: Mutex::default(), synced: Condvar::new() };
        database.files(&mut database.progress.lock(), false)?;
        Ok(database)
    }

    /// Runs `work`, which writes about `bytes` bytes to a tree, and returns when the data is durable. On a full disk it
    /// fails before anything is written, and later writes may succeed.
    pub(crate) fn write<T>(
        &self,
        tree: &str,
        bytes: usize,
        work: impl FnOnce(&sled::Tree) -> sled::Result<T>,
    ) -> Result<T, Error> {
        let mut progress = self.progress.lock();
        let files = self.files(&mut progress, true)?;
        if files.is_copy() {
            return Err(self.full());
        }
        self.check(&progress)?;
        progress.preallocation.ensure(&files.file, bytes).map_err(Error::io(&self.directory))?;
        // The lock is still held: only one thread writes at a time, and `written` counts the writes in their
        // order.
        let value = guard::call(&self.directory, move || work(&files.sled.open_tree(tree)?));
        let value = value.inspect_err(|error| progress.fail(error))?;
        self.commit(&mut progress).map(|()| value)
    }

    /// Runs `work` between writes, so that it sees all pieces of a value in the same version.
    pub(crate) fn read<T>(
        &self,
        tree: &str,
        work: impl FnOnce(&sled::Tree) -> sled::Result<T>,
    ) -> Result<T, Error> {
        let mut progress = self.progress.lock();
        let files = self.files(&mut progress, false)?;
        guard::call(&self.directory, move || work(&files.sled.open_tree(tree)?))
    }

    /// Returns when the last write is durable.
    fn commit(&self, progress: &mut MutexGuard<'_, CommitProgress>) -> Result<(), Error> {
        progress.written += 1;
        let (mine, closings) = (progress.written, progress.closings);
        while progress.closings == closings && !progress.ran_out {
            if progress.durable >= mine {
                return Ok(());
            }
            self.check(progress)?;
            if progress.syncing {
                self.synced.wait(progress);
                continue;
            }
            let (files, upto) = (self.files(progress, false)?, progress.written);
            progress.syncing = true;
            let result = MutexGuard::unlocked(progress, move || files.sync(&self.directory));
            progress.syncing = false;
            match &result {
                Ok(()) => progress.durable = upto,
                Err(error) => progress.fail(error),
            }
            self.synced.notify_all();
            result?;
        }
        if progress.closings == closings && progress.durable >= mine { Ok(()) } else { Err(self.full()) }
    }

    /// The open files. They are opened anew after the disk has filled up in a write, and for a write when there is room again.
    fn files(
        &self,
        progress: &mut MutexGuard<'_, CommitProgress>,
        writes: bool,
    ) -> Result<Arc<Files>, Error> {
        while progress.ran_out && progress.syncing {
            self.synced.wait(progress);
        }
        let is_copy = progress.files.as_ref().is_some_and(|files| files.is_copy());
        if progress.ran_out || (writes && is_copy && room::is_enough_to_open(&self.directory)) {
            **progress = CommitProgress { closings: progress.closings + 1, ..CommitProgress::default() };
        }
        if let Some(files) = &progress.files {
            return Ok(Arc::clone(files));
        }
        let files = Arc::new(Files::open(&self.directory, self.scratch.as_deref())?);
        Ok(Arc::clone(progress.files.insert(files)))
    }

    fn check(&self, progress: &CommitProgress) -> Result<(), Error> {
        match &progress.failed {
            Some(cause) => Err(Error::Stopped { directory: self.directory.clone(), cause: cause.clone() }),
            None => Ok(()),
        }
    }

    fn full(&self) -> Error {
        Error::io(&self.directory)(ErrorKind::StorageFull.into())
    }
}

impl CommitProgress {
    fn fail(&mut self, error: &Error) {
        self.ran_out |= error.is_disk_full();
        self.failed.get_or_insert_with(|| match error {
            Error::Io { source, .. } => source.to_string(),
            other => other.to_string(),
        });
    }
}
