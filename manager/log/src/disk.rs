//! The file operations that the log needs. They are few, so that the simulator can implement them too.

use std::io;

/// One directory with one owner. Names are plain file names without a path.
pub trait Disk: Send + Sync + 'static {
    /// The names of all files in the directory, in no particular order.
    fn list(&self) -> io::Result<Vec<String>>;
    /// Creates an empty file; an existing file of that name is emptied. Durable after [`Disk::sync_dir`].
    fn create(&self, name: &str) -> io::Result<Box<dyn DiskFile>>;
    /// Opens an existing file; `NotFound` when there is none.
    fn open(&self, name: &str) -> io::Result<Box<dyn DiskFile>>;
    /// Removes a file. Durable after [`Disk::sync_dir`].
    fn remove(&self, name: &str) -> io::Result<()>;
    /// Renames a file atomically, replacing one that has the new name. Durable after [`Disk::sync_dir`].
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    /// Makes creations, removals and renames durable (`fsync` of the directory).
    fn sync_dir(&self) -> io::Result<()>;
    /// The directory's name in messages to the operator.
    fn describe(&self) -> String;
    /// Why writes are waiting at the moment (the disk is full) and what to do about it, as a message to the
    /// operator.
    fn trouble(&self) -> Option<String> {
        None
    }
    /// Whether only the room is left that was reserved for the log.
    fn is_full(&self) -> bool {
        false
    }
}

/// One open file. Reads may run at the same time as each other, but not during a write.
pub trait DiskFile: Send + Sync {
    /// Writes from `offset` (bytes), which is at most the file's length. After an error any prefix of `bytes` may
    /// have been written.
    fn write_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()>;
    /// Writes at the end of the file.
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write_at(bytes, self.size()?)
    }
    /// Fills `buffer` from `offset` (bytes); `UnexpectedEof` when the file ends before the buffer is full.
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
    /// The file's length in bytes.
    fn size(&self) -> io::Result<u64>;
    /// Cuts the file to `size` bytes. Durable after [`DiskFile::sync`].
    fn truncate(&mut self, size: u64) -> io::Result<()>;
    /// Makes the file's content and length durable (`fdatasync`).
    fn sync(&mut self) -> io::Result<()>;
}

impl<D: Disk + ?Sized> Disk for std::sync::Arc<D> {
    fn list(&self) -> io::Result<Vec<String>> {
        (**self).list()
    }
    fn create(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        (**self).create(name)
    }
    fn open(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        (**self).open(name)
    }
    fn remove(&self, name: &str) -> io::Result<()> {
        (**self).remove(name)
    }
    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        (**self).rename(from, to)
    }
    fn sync_dir(&self) -> io::Result<()> {
        (**self).sync_dir()
    }
    fn describe(&self) -> String {
        (**self).describe()
    }
    fn trouble(&self) -> Option<String> {
        (**self).trouble()
    }
    fn is_full(&self) -> bool {
        (**self).is_full()
    }
}
