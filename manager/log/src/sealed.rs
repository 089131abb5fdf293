//! Sealed files: whole files of any length that are encrypted, authenticated up to their end, and get their
//! name only when they are complete. Used for snapshots and the named values.
//!
//! The header is followed by chunks: length 4 (little endian, the highest bit marks the last chunk), body,
//! tag. The nonce of a chunk is its number, and the length is authenticated, so that moved, missing or
//! additional chunks are noticed.

use std::io::{self, Read, Write};
use std::sync::Arc;

use crate::cipher::{Cipher, TAG};
use crate::disk::{Disk, DiskFile};
use crate::error::Error;
use crate::header::{self, HEADER, Magic};
use crate::keys::Keys;
use crate::segment::path;

/// Unencrypted bytes per chunk.
const CHUNK: usize = 64 * 1024;
/// A file is synced after so many chunks. One large sync at its end would hold up those of the log.
const CHUNKS_PER_SYNC: u64 = 64;
/// The bit in the length that marks the last chunk.
const LAST: u32 = 1 << 31;
/// The suffix of a file that is still being written.
pub(crate) const PARTIAL: &str = ".partial";

/// Writes a sealed file under a temporary name; [`SealedWriter::finish`] gives it its final name. When
/// dropped before that, it removes the file.
pub struct SealedWriter {
    disk: Arc<dyn Disk>,
    name: String,
    file: Box<dyn DiskFile>,
    cipher: Cipher,
    number: u64,
    buffer: Vec<u8>,
    written: u64,
    finished: bool,
}

impl std::fmt::Debug for SealedWriter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SealedWriter")
            .field("name", &self.name)
            .field("written", &self.written)
            .finish_non_exhaustive()
    }
}

impl SealedWriter {
    /// Starts a file that will get the name `name`.
    pub fn create(disk: Arc<dyn Disk>, keys: &Keys, name: &str) -> Result<Self, Error> {
        let (file, cipher) = keys.begin(|begun| {
            let (bytes, cipher) = header::create(Magic::Sealed, begun, 0)?;
            let partial = format!("{name}{PARTIAL}");
            let mut file = disk.create(&partial).map_err(Error::io("creating", path(&*disk, &partial)))?;
            file.append(&bytes).map_err(Error::io("writing", path(&*disk, &partial)))?;
            Ok((file, cipher))
        })?;
        let buffer = Vec::with_capacity(CHUNK);
        Ok(Self { disk, name: name.to_owned(), file, cipher, number: 0, buffer, written: 0, finished: false })
    }

    /// Writes the last chunk, syncs the file, renames it to its final name (replacing an older file) and
    /// syncs the directory. Returns the number of unencrypted bytes. Everything is durable when this returns.
    ///
    /// # Errors
    /// File errors. Unless syncing the directory failed, an older file of that name is still there.
    pub fn finish(mut self) -> Result<u64, Error> {
        let partial = format!("{}{PARTIAL}", self.name);
        self.chunk(true).map_err(Error::io("writing", path(&*self.disk, &partial)))?;
        self.file.sync().map_err(Error::io("syncing", path(&*self.disk, &partial)))?;
        self.disk.rename(&partial, &self.name).map_err(Error::io("renaming", path(&*self.disk, &partial)))?;
        self.finished = true;
        self.disk.sync_dir().map_err(Error::io("syncing", self.disk.describe()))?;
        Ok(self.written)
    }

    fn chunk(&mut self, last: bool) -> io::Result<()> {
        let mark = if last { LAST } else { 0 };
        let head = (self.buffer.len() as u32 | mark).to_le_bytes();
        let tag = self.cipher.seal(self.number, &head, &mut self.buffer)?;
        self.number += 1;
        self.file.append(&head)?;
        self.buffer.extend_from_slice(&tag);
        self.file.append(&self.buffer)?;
        self.buffer.clear();
        if self.number.is_multiple_of(CHUNKS_PER_SYNC) { self.file.sync() } else { Ok(()) }
    }
}

impl Write for SealedWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.buffer.len() == CHUNK {
            self.chunk(false)?;
        }
        let take = bytes.len().min(CHUNK - self.buffer.len());
        self.buffer.extend_from_slice(&bytes[..take]);
        self.written += take as u64;
        Ok(take)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for SealedWriter {
    fn drop(&mut self) {
        if !self.finished
            && let Err(error) = self.disk.remove(&format!("{}{PARTIAL}", self.name))
        {
            tracing::debug!(name = self.name, %error, "an unfinished file was left behind");
        }
    }
}

/// Reads a sealed file. Returned bytes are always authenticated. The end of the file is authenticated too, so
/// a file that was cut gives an error and not less data.
pub struct SealedReader {
    file: Box<dyn DiskFile>,
    path: String,
    cipher: Cipher,
    number: u64,
    offset: u64,
    plain: Vec<u8>,
    taken: usize,
    ended: bool,
}

impl std::fmt::Debug for SealedReader {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SealedReader")
            .field("path", &self.path)
            .field("offset", &self.offset)
            .finish_non_exhaustive()
    }
}

impl SealedReader {
    /// Opens a file; `Ok(None)` when there is none of that name.
    ///
    /// # Errors
    /// [`Error::WrongKey`], [`Error::Format`], [`Error::Damaged`] for the header, and file errors.
    pub fn open(disk: &dyn Disk, keys: &Keys, name: &str) -> Result<Option<Self>, Error> {
        let path = path(disk, name);
        let file = match disk.open(name) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(Error::io("opening", path)(error)),
        };
        let mut bytes = [0; HEADER];
        match file.read_at(&mut bytes, 0) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                let reason = "the file ends within its header".to_owned();
                return Err(Error::Damaged { file: path, offset: 0, reason });
            }
            other => other.map_err(Error::io("reading", &path))?,
        }
        let (cipher, _, _) = header::read(Magic::Sealed, keys, &bytes)
            .map_err(|refused| refused.into_error(path.clone(), keys))?;
        let (offset, plain) = (HEADER as u64, Vec::new());
        Ok(Some(Self { file, path, cipher, number: 0, offset, plain, taken: 0, ended: false }))
    }

    /// Goes back to the start of the file that was opened, even if another one has taken its name since.
    pub fn rewind(&mut self) {
        self.number = 0;
        self.offset = HEADER as u64;
        self.plain.clear();
        self.taken = 0;
        self.ended = false;
    }

    fn chunk(&mut self) -> Result<(), Error> {
        let mut head = [0; 4];
        self.fill(&mut head)?;
        let marked = u32::from_le_bytes(head);
        let length = (marked & !LAST) as usize;
        if length > CHUNK {
            return Err(self.damaged("a chunk's length is impossible"));
        }
        let mut body = vec![0; length + TAG];
        self.offset += 4;
        self.fill(&mut body)?;
        self.plain = self
            .cipher
            .open(self.number, &head, &body)
            .ok_or_else(|| self.damaged("a chunk's authentication failed"))?;
        self.offset += body.len() as u64;
        self.number += 1;
        self.taken = 0;
        self.ended = marked & LAST != 0;
        Ok(())
    }

    fn fill(&self, buffer: &mut [u8]) -> Result<(), Error> {
        self.file.read_at(buffer, self.offset).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => self.damaged("the file ends too early"),
            _ => Error::io("reading", &self.path)(error),
        })
    }

    fn damaged(&self, reason: &str) -> Error {
        Error::Damaged { file: self.path.clone(), offset: self.offset, reason: reason.to_owned() }
    }
}

impl Read for SealedReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.taken == self.plain.len() && !self.ended {
            self.chunk()?;
        }
        let take = buffer.len().min(self.plain.len() - self.taken);
        buffer[..take].copy_from_slice(&self.plain[self.taken..self.taken + take]);
        self.taken += take;
        Ok(take)
    }
}
