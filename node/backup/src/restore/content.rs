//! Fills files with their blobs. Zeros are not written, so they become holes.

use std::fs::File;
use std::io;
use std::mem::take;
use std::num::NonZeroU64;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use rustix::fs::{Advice, fadvise};

use super::attributes::set_on_open;
use crate::format::{BlobKind, Decompressor, Hole, Node};
use crate::parallel::Submit;
use crate::repository::{Files, Index, IndexEntry, PackRange, read_blob, runs};
use crate::{Error, Progress, Result};

const BATCH_BYTES: usize = 8 << 20;
/// Each may keep a file open, and a few batches exist at once.
const BATCH_PIECES: usize = 64;
const PAGE: usize = 4096;
/// Smaller files reach the disk faster together.
const WRITEBACK_MIN: usize = 256 << 10;

/// A file that is being filled. Who lets go of it last gives it its attributes.
pub(super) struct Output {
    pub(super) file: File,
    pub(super) node: Node,
    /// For messages.
    pub(super) path: String,
}

/// A blob and where it goes.
pub(super) struct BlobTarget {
    entry: IndexEntry,
    output: Arc<Output>,
    offset: u64,
}

pub(super) struct Filler<'a> {
    index: &'a Index,
    submit: Submit<'a, Vec<BlobTarget>>,
    pub(super) progress: &'a Progress,
    batch: Vec<BlobTarget>,
    batch_bytes: usize,
}

impl<'a> Filler<'a> {
    pub(super) fn new(index: &'a Index, submit: Submit<'a, Vec<BlobTarget>>, progress: &'a Progress) -> Self {
        Self { index, submit, progress, batch: Vec::new(), batch_bytes: 0 }
    }

    pub(super) fn add(&mut self, mut output: Output) -> Result<()> {
        let content = output.node.content.take().unwrap_or_default();
        self.batch_bytes += output.node.text_bytes();
        let (output, mut offset) = (Arc::new(output), 0);
        for id in content {
            let entry = self.index.copies(BlobKind::Data, id).first();
            let entry = *entry.ok_or_else(|| output.damaged("a part of it is in no pack"))?;
            let bytes = entry.blob.plain_bytes();
            if Hole::is(id, bytes as u64) {
                self.progress.advance(bytes as u64);
            } else {
                self.batch.push(BlobTarget { entry, output: output.clone(), offset });
                self.batch_bytes += bytes;
            }
            offset += bytes as u64;
            if self.batch_bytes >= BATCH_BYTES || self.batch.len() >= BATCH_PIECES {
                self.flush()?;
            }
        }
        if offset != output.node.size {
            return Err(output.damaged("its parts do not add up to its length"));
        }
        release(output)
    }

    pub(super) fn flush(&mut self) -> Result<()> {
        self.batch_bytes = 0;
        (self.submit)(take(&mut self.batch))
    }
}

/// The other threads' side.
pub(super) fn fill(
    files: Files<'_>,
    index: &Index,
    decompressor: &mut Decompressor,
    mut batch: Vec<BlobTarget>,
) -> Result<()> {
    batch.sort_by_key(|piece| piece.entry.place());
    let entries: Vec<IndexEntry> = batch.iter().map(|piece| piece.entry).collect();
    let mut pieces = batch.into_iter();
    for part in runs(&entries) {
        let run = PackRange::read(files, index, part)?;
        for BlobTarget { entry, output, offset } in pieces.by_ref().take(part.len()) {
            files.progress.check()?;
            let plain = match run.open_with(decompressor, files.cipher, &entry.blob) {
                Some(plain) => plain,
                None => match read_blob(files, index, BlobKind::Data, entry.blob.id) {
                    Err(Error::Damaged(reason)) => return Err(output.damaged(&reason)),
                    other => other?.into(),
                },
            };
            if plain.len() != entry.blob.plain_bytes() {
                return Err(output.damaged("the index has a wrong length for a part of it"));
            }
            write_sparse(&output.file, &plain, offset).map_err(|error| output.failure(error))?;
            start_writeback(&output.file, offset, plain.len());
            files.progress.advance(plain.len() as u64);
            release(output)?;
        }
    }
    Ok(())
}

impl Output {
    fn damaged(&self, reason: &str) -> Error {
        Error::Damaged(format!("{} cannot be restored: {reason}", self.path))
    }

    fn failure(&self, error: io::Error) -> Error {
        Error::local("restore", &self.path, error)
    }
}

fn release(output: Arc<Output>) -> Result<()> {
    let Some(output) = Arc::into_inner(output) else { return Ok(()) };
    let done = output.file.set_len(output.node.size).and_then(|()| set_on_open(&output.file, &output.node));
    done.map_err(|error| output.failure(error))
}

/// Leaves out the pages of the file that would get only zeros.
fn write_sparse(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    let write = |start: usize, end: usize| file.write_all_at(&bytes[start..end], offset + start as u64);
    let (mut unwritten, mut at) = (0, 0);
    while at < bytes.len() {
        let end = bytes.len().min(at + PAGE - ((offset + at as u64) % PAGE as u64) as usize);
        if bytes[at..end] == [0; PAGE][..end - at] {
            write(unwritten, at)?;
            unwritten = end;
        }
        at = end;
    }
    write(unwritten, at)
}

/// Lets the disk work meanwhile, and frees the pages that it has written. Gigabytes of them would hold up the syncs of a database
/// that still runs, and push its files out of the cache.
fn start_writeback(file: &File, offset: u64, length: usize) {
    if length >= WRITEBACK_MIN {
        // It is only advice, and the restore ends with a sync.
        let _ = fadvise(file, 0, NonZeroU64::new(offset + length as u64), Advice::DontNeed);
    }
}
