//! [`Disk`] on the real file system.

use std::fs::{File, OpenOptions, TryLockError};
use std::io::{self, Seek, SeekFrom};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::disk::{Disk, DiskFile};
use crate::reserve::{Reserve, SPARE};
use crate::segment;
use crate::space_wait::SpaceWait;

/// The file that is locked as long as a [`RealDisk`] exists.
const LOCK_FILE: &str = "lock";

/// A directory on disk, locked against a second owner and accessible only to its user (mode 0700, files
/// 0600). When the disk is full, the log goes on in room that was reserved for it, and then waits for free space.
#[derive(Debug)]
pub struct RealDisk {
    path: PathBuf,
    directory: File,
    space: Arc<SpaceWait>,
    reserve: Arc<Reserve>,
    /// Kept open for its lock. The kernel releases the lock when the file is closed, even if the process is
    /// killed.
    lock: File,
}

impl RealDisk {
    /// Creates the directory if it is missing, and locks it. The parent should exist, otherwise the creation
    /// may not be durable.
    ///
    /// # Errors
    /// `WouldBlock` when another process or another `RealDisk` has locked the directory; other file errors.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        let path = path.as_ref().to_path_buf();
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&path)?;
        if let Some(parent) = path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
            File::open(parent)?.sync_all()?;
        }
        let directory = File::open(&path)?;
        let lock = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .mode(0o600)
            .open(path.join(LOCK_FILE))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::new(
                io::ErrorKind::WouldBlock,
                format!("{} is in use by another process", path.display()),
            ),
            TryLockError::Error(error) => error,
        })?;
        let space = Arc::new(SpaceWait::new(path.display().to_string()));
        let reserve = Arc::new(Reserve::open(path.clone()));
        Ok(Self { path, directory, space, reserve, lock })
    }
}

impl Disk for RealDisk {
    fn list(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in std::fs::read_dir(&self.path)? {
            if let Ok(name) = entry?.file_name().into_string()
                && name != LOCK_FILE
                && !name.starts_with(SPARE)
            {
                names.push(name);
            }
        }
        Ok(names)
    }

    fn create(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        self.space.wait(|| self.reserve.create(name))?;
        self.open(name)
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        let file = OpenOptions::new().read(true).write(true).open(self.path.join(name))?;
        let reserve = segment::first_of(name).map(|_| Arc::clone(&self.reserve));
        Ok(Box::new(RealFile { file, space: Arc::clone(&self.space), reserve, allocated: 0 }))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        std::fs::remove_file(self.path.join(name))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        // The directory may need another block for the new name.
        self.space.wait(|| std::fs::rename(self.path.join(from), self.path.join(to)))
    }

    fn sync_dir(&self) -> io::Result<()> {
        self.directory.sync_all()
    }

    fn describe(&self) -> String {
        self.path.display().to_string()
    }

    fn trouble(&self) -> Option<String> {
        self.space.trouble()
    }

    fn is_full(&self) -> bool {
        Reserve::is_needed(&self.lock)
    }
}

struct RealFile {
    file: File,
    space: Arc<SpaceWait>,
    /// Only for segments.
    reserve: Option<Arc<Reserve>>,
    /// The offset up to which blocks are known to be allocated.
    allocated: u64,
}

impl DiskFile for RealFile {
    fn write_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.seek(SeekFrom::Start(offset))?;
        self.space.write_all(&mut self.file, bytes)?;
        if let Some(reserve) = &self.reserve {
            reserve.keep_ahead(&self.file, offset + bytes.len() as u64, &mut self.allocated);
        }
        Ok(())
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)
    }

    fn size(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn truncate(&mut self, size: u64) -> io::Result<()> {
        // This also frees the blocks behind the end.
        self.allocated = 0;
        self.file.set_len(size)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file.sync_data()
    }
}
