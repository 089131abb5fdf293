//! Group commit: concurrent writers share one sync to disk. A writer that finds no sync running starts one,
//! which covers everything written before it began.

use std::fs::File;
use std::path::PathBuf;

use parking_lot::{Condvar, Mutex};

use crate::blobs::Blobs;
use crate::error::Error;
use crate::guard;
use crate::preallocation::Preallocation;

/// The open database, shared by all its handles.
pub(crate) struct OpenDatabase {
    pub(crate) directory: PathBuf,
    pub(crate) sled: sled::Db,
    /// A second descriptor of sled's file. Syncing it writes the whole file to disk, whoever wrote the data.
    file: File,
    blobs: Mutex<Blobs>,
    progress: Mutex<CommitProgress>,
    synced: Condvar,
}

#[derive(Default)]
struct CommitProgress {
    preallocation: Preallocation,
    /// Number of writes so far.
    written: u64,
    /// How many of these writes are known to be on disk.
    durable: u64,
    /// Whether a thread is syncing right now.
    syncing: bool,
    /// The first failure. After it, nothing more is written.
    failed: Option<String>,
}

impl OpenDatabase {
    pub(crate) fn new(directory: PathBuf, sled: sled::Db, file: File) -> Self {
        let blobs = Mutex::new(Blobs::new(&directory));
        Self { directory, sled, file, blobs, progress: Mutex::default(), synced: Condvar::new() }
    }

    /// Runs `work`, which writes about `bytes` bytes, and returns when the data is durable. On a full disk it
    /// fails before anything is written, and later writes may succeed.
    pub(crate) fn write<T>(&self, bytes: usize, work: impl FnOnce() -> sled::Result<T>) -> Result<T, Error> {
        let mut progress = self.progress.lock();
        self.check(&progress)?;
        let allocated = progress.preallocation.ensure(&self.file, bytes);
        allocated.map_err(|source| Error::Io { directory: self.directory.clone(), source })?;
        // The lock is still held: only one thread writes at a time, and `written` counts the writes in their
        // order.
        let value = guard::call(&self.directory, work).inspect_err(|error| fail(&mut progress, error))?;
        progress.written += 1;
        let mine = progress.written;
        while progress.durable < mine {
            self.check(&progress)?;
            if progress.syncing {
                self.synced.wait(&mut progress);
                continue;
            }
            progress.syncing = true;
            let upto = progress.written;
            drop(progress);
            let result = self.sync();
            progress = self.progress.lock();
            progress.syncing = false;
            match &result {
                Ok(()) => progress.durable = upto,
                Err(error) => fail(&mut progress, error),
            }
            self.synced.notify_all();
            result?;
        }
        Ok(value)
    }

    /// Runs `work` between writes, so that it sees all pieces of a value in the same version.
    pub(crate) fn read<T>(&self, work: impl FnOnce() -> sled::Result<T>) -> Result<T, Error> {
        let _no_write = self.progress.lock();
        guard::call(&self.directory, work)
    }

    /// sled's flush only starts writing to the disk. The data is durable only after the sync of the files.
    pub(crate) fn sync(&self) -> Result<(), Error> {
        let failed = |source| Error::Io { directory: self.directory.clone(), source };
        let mut blobs = self.blobs.lock();
        let listed = blobs.list().map_err(failed)?;
        guard::call(&self.directory, || self.sled.flush())?;
        blobs.sync(listed).and_then(|()| self.file.sync_data()).map_err(failed)
    }

    fn check(&self, progress: &CommitProgress) -> Result<(), Error> {
        match &progress.failed {
            Some(cause) => Err(Error::Stopped { directory: self.directory.clone(), cause: cause.clone() }),
            None => Ok(()),
        }
    }
}

fn fail(progress: &mut CommitProgress, error: &Error) {
    progress.failed.get_or_insert_with(|| error.to_string());
}
