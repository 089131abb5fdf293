//! The changes of a transfer to files that the replica has already.

use std::fs::File;
use std::io::{self, BufReader, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::hash::{BLOCK_BYTES, Hash, hash};
use crate::sync::frame;
use crate::tree::{Pool, content};

const BUFFER_BYTES: usize = 256 << 10;

#[derive(Debug, Serialize, Deserialize)]
enum JournalEntry {
    /// The frame's bytes belong at this offset.
    Data {
        node: usize,
        offset: u64,
        checksum: Hash,
    },
    Hole {
        node: usize,
        offset: u64,
    },
    End,
}

/// A journal that is being written.
#[derive(Debug)]
pub(super) struct Journal {
    file: File,
    output: Vec<u8>,
    /// The most that applying it can add to the disk.
    pub(super) data_bytes: u64,
}

impl Journal {
    pub(super) fn create(path: &Path) -> io::Result<Self> {
        Ok(Self { file: File::create(path)?, output: Vec::new(), data_bytes: 0 })
    }

    pub(super) fn data(&mut self, node: usize, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.data_bytes += bytes.len() as u64;
        self.add(&JournalEntry::Data { node, offset, checksum: checksum(node, offset, bytes) }, bytes)
    }

    pub(super) fn hole(&mut self, node: usize, offset: u64) -> io::Result<()> {
        self.add(&JournalEntry::Hole { node, offset }, &[])
    }

    /// Returns the file, which is not synced yet.
    pub(super) fn finish(mut self) -> io::Result<File> {
        self.add(&JournalEntry::End, &[])?;
        self.file.write_all(&self.output).map(|()| self.file)
    }

    fn add(&mut self, entry: &JournalEntry, bytes: &[u8]) -> io::Result<()> {
        frame::write(&mut self.output, entry, bytes)?;
        if self.output.len() >= BUFFER_BYTES {
            self.file.write_all(&self.output)?;
            self.output.clear();
        }
        Ok(())
    }
}

/// Writes a journal's changes to the files in the pool. It fails with `InvalidData` or `UnexpectedEof` if it is damaged.
pub(super) fn replay(journal: File, pool: &Pool) -> io::Result<()> {
    let mut journal = BufReader::with_capacity(BUFFER_BYTES, journal);
    let (mut buffer, mut read_back, mut open) = (Vec::new(), Vec::new(), None);
    loop {
        let (entry, bytes_at) = frame::read(&mut journal, &mut buffer)?;
        let (JournalEntry::Data { node, offset, .. } | JournalEntry::Hole { node, offset }) = entry else {
            return Ok(());
        };
        let file = match &mut open {
            Some((of, file)) if *of == node => file,
            open => &mut open.insert((node, pool.file(node)?)).1,
        };
        let bytes = &buffer[bytes_at..];
        match entry {
            JournalEntry::Data { checksum: stored, .. } if stored == checksum(node, offset, bytes) => {
                write_verified(file, offset, bytes, &mut read_back)?;
            }
            JournalEntry::Hole { .. } => {
                content::punch_hole(file, offset..offset.saturating_add(BLOCK_BYTES))?
            }
            _ => return Err(io::Error::new(io::ErrorKind::InvalidData, "a checksum is wrong")),
        }
    }
}

/// Writes bytes and reads them back, through the page cache. Errors of the disk show at the next sync.
pub(super) fn write_verified(file: &File, offset: u64, bytes: &[u8], buffer: &mut Vec<u8>) -> io::Result<()> {
    file.write_all_at(bytes, offset)?;
    match content::read(file, &(offset..offset + bytes.len() as u64), buffer)? == bytes {
        true => Ok(()),
        false => Err(io::Error::other("the file system does not return what was written")),
    }
}

fn checksum(node: usize, offset: u64, bytes: &[u8]) -> Hash {
    hash((node as u64).rotate_right(24) ^ offset, bytes)
}
