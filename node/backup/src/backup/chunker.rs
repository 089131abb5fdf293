//! Cuts files into blobs at places that depend on their content, so that an insertion changes only one or two.

use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::FileExt;

use fastcdc::v2020::{FastCDC, Normalization};
use rustix::fs::{SeekFrom, seek};
use rustix::io::Errno;
use skep_files::page_padding;

use crate::format::{Cipher, HOLE_MIN, Hole};

const BLOB_MIN: usize = 256 << 10;
const BLOB_AVERAGE: usize = 1 << 20;
const BLOB_MAX: usize = 3 << 20;

pub(super) enum Chunk<'a> {
    Data(&'a [u8]),
    Hole(Hole),
}

pub(super) struct Chunker {
    /// Secret, so that the sizes of blobs do not tell which known files a repository has.
    seed: u64,
    buffer: Vec<u8>,
}

impl Chunker {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, buffer: vec![0; 2 * BLOB_MAX] }
    }

    pub(super) fn cut<'a>(&'a mut self, file: &'a File, size: u64) -> Chunks<'a> {
        Chunks { chunker: self, file, size, read: 0, buffered: 0..0, hole: 0..0 }
    }
}

/// The blobs of a stream whose length is not known.
pub(super) struct StreamChunks<'a> {
    stream: &'a mut dyn Read,
    seed: u64,
    buffer: Vec<u8>,
}

impl<'a> StreamChunks<'a> {
    pub(super) fn new(stream: &'a mut dyn Read, seed: u64) -> Self {
        Self { stream, seed, buffer: Vec::with_capacity(BLOB_MAX) }
    }

    pub(super) fn next(&mut self) -> io::Result<Option<Vec<u8>>> {
        let missing = BLOB_MAX - self.buffer.len();
        self.stream.take(missing as u64).read_to_end(&mut self.buffer)?;
        let length = first_blob_bytes(&self.buffer, self.seed);
        let blob = self.buffer[..length].to_vec();
        self.buffer.drain(..length);
        Ok((length > 0).then_some(blob))
    }
}

pub(super) fn seed(cipher: &Cipher) -> u64 {
    u64::from_le_bytes(cipher.derive(b"chunker"))
}

fn first_blob_bytes(bytes: &[u8], seed: u64) -> usize {
    if bytes.len() <= BLOB_MIN {
        return bytes.len();
    }
    let cutter =
        FastCDC::with_level_and_seed(bytes, BLOB_MIN, BLOB_AVERAGE, BLOB_MAX, Normalization::Level2, seed);
    cutter.cut(0, bytes.len()).1
}

pub(super) struct Chunks<'a> {
    chunker: &'a mut Chunker,
    file: &'a File,
    size: u64,
    /// Where the file is read next.
    read: u64,
    /// What was read, but not given out yet.
    buffered: Range<usize>,
    /// The next long hole, or an empty range at the end of the file.
    hole: Range<u64>,
}

impl Chunks<'_> {
    pub(super) fn next(&mut self) -> io::Result<Option<Chunk<'_>>> {
        while self.buffered.is_empty() && self.read == self.hole.start {
            if let Some(hole) = Hole::within(self.hole.end - self.hole.start) {
                self.read += hole.bytes();
                self.hole.start = self.read;
                return Ok(Some(Chunk::Hole(hole)));
            }
            if self.read == self.size {
                return Ok(None);
            }
            self.hole = self.next_hole()?;
        }
        if self.buffered.len() < BLOB_MAX && self.read < self.hole.start {
            self.fill()?;
        }
        let bytes = &self.chunker.buffer[self.buffered.clone()];
        let length = first_blob_bytes(bytes, self.chunker.seed);
        self.buffered.start += length;
        Ok(Some(Chunk::Data(&bytes[..length])))
    }

    fn fill(&mut self) -> io::Result<()> {
        let (buffer, kept) = (&mut self.chunker.buffer, self.buffered.len());
        let start = page_padding(&buffer[kept..], self.read);
        buffer.copy_within(self.buffered.clone(), start);
        let free = &mut buffer[start + kept..];
        let length = (self.hole.start - self.read).min(free.len() as u64);
        self.file.read_exact_at(&mut free[..length as usize], self.read)?;
        self.buffered = start..start + kept + length as usize;
        self.read += length;
        Ok(())
    }

    fn next_hole(&self) -> io::Result<Range<u64>> {
        let find = |what| match seek(self.file, what) {
            // Either there is no more data, or the file system does not know about holes.
            Err(Errno::NXIO | Errno::INVAL) => Ok(self.size),
            other => other.map(|at| at.min(self.size)),
        };
        let mut at = self.read;
        while self.size - at >= HOLE_MIN {
            let start = find(SeekFrom::Hole(at))?;
            let end = find(SeekFrom::Data(start))?;
            if end.saturating_sub(start) >= HOLE_MIN {
                return Ok(start..end);
            }
            at = end.max(at + 1);
        }
        Ok(self.size..self.size)
    }
}
