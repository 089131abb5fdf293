//! Makes files of a mirror equal to their sources.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::io::Errno;

use super::hashes::{BlockHashes, UNKNOWN};
use crate::error::ActionContext;
use crate::hash::BLOCK_BYTES;
use crate::tree::{SourceFiles, Writers, content};
use crate::{Result, Stop};

/// The unit in which differences are written.
const PAGE_BYTES: usize = 4 << 10;
/// A new copy is synced in steps of this size. Gigabytes of dirty pages would hold up the syncs of a database on the same disk.
const SYNC_BYTES: u64 = 16 << 20;

/// Makes `target` share the blocks of `source`. Returns false if the file system cannot. The kernel writes the source's
/// dirty pages first.
pub(super) fn reflink(source: &File, target: &File) -> io::Result<bool> {
    // The kernel does not clone a partial block into the middle of a file.
    let size = source.metadata()?.len();
    if target.metadata()?.len() > size {
        target.set_len(size)?;
    }
    match rustix::fs::ioctl_ficlone(target, source) {
        Ok(()) => Ok(true),
        Err(Errno::NOTSUP | Errno::XDEV | Errno::INVAL | Errno::NOTTY) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Writes what differs in each of the files. They are compared together, so that small ones use all cores too.
pub(super) fn compare_all(
    comparisons: &[Comparison],
    files: &SourceFiles<'_>,
    writers: Writers,
    stop: &Stop,
) -> Result<()> {
    let what = |comparison: &Comparison| format!("copy {}", files.show(comparison.node));
    let mut chunks = Vec::new();
    for comparison in comparisons {
        stop.check()?;
        let extents = comparison.copy_size_and_holes().doing(|| what(comparison))?;
        chunks.extend(content::chunks(&extents).into_iter().map(|chunk| (comparison, chunk)));
    }
    content::in_shares(&chunks, writers, |share| {
        let mut buffers = Buffers::default();
        for (comparison, chunk) in share {
            stop.check()?;
            comparison.copy_chunk(chunk, &mut buffers).doing(|| what(comparison))?;
            if writers == Writers::Live
                && chunk.start >= comparison.old_size
                && chunk.end.is_multiple_of(SYNC_BYTES)
            {
                comparison.target.sync_data().doing(|| what(comparison))?;
            }
        }
        Ok(())
    })?;
    Ok(())
}

/// A file of a source, and its copy.
pub(super) struct Comparison {
    pub(super) node: usize,
    pub(super) source: File,
    target: File,
    /// Those of the target. They follow each change to it.
    pub(super) hashes: Option<BlockHashes>,
    size: u64,
    /// The size that the target had.
    old_size: u64,
    was_written: AtomicBool,
}

#[derive(Default)]
struct Buffers {
    source: Vec<u8>,
    target: Vec<u8>,
    hashes: Vec<u8>,
}

impl Comparison {
    pub(super) fn new(
        node: usize,
        source: File,
        size: u64,
        target: File,
        hashes: Option<BlockHashes>,
    ) -> io::Result<Self> {
        let old_size = target.metadata()?.len();
        Ok(Self { node, source, target, hashes, size, old_size, was_written: AtomicBool::new(false) })
    }

    pub(super) fn has_changed_target(&self) -> bool {
        self.size != self.old_size || self.was_written.load(Ordering::Relaxed)
    }

    /// Returns the parts of the source that are not holes.
    fn copy_size_and_holes(&self) -> io::Result<Vec<Range<u64>>> {
        let extents = content::extents(&self.source, self.size, 1)?;
        if self.size != self.old_size {
            self.target.set_len(self.size)?;
            if let Some(hashes) = &self.hashes {
                hashes.truncate(self.size)?;
            }
        }
        if self.old_size != 0 {
            self.punch_holes(&extents)?;
        }
        Ok(extents)
    }

    fn punch_holes(&self, extents: &[Range<u64>]) -> io::Result<()> {
        let starts = std::iter::once(0).chain(extents.iter().map(|extent| extent.end));
        // A hole at the end includes the rest of its last page.
        let ends =
            extents.iter().map(|extent| extent.start).chain([self.size.next_multiple_of(PAGE_BYTES as u64)]);
        for (start, end) in starts.zip(ends).filter(|(start, end)| *start < self.size.min(*end)) {
            if content::next_data(&self.target, start)?.is_some_and(|data| data < end) {
                content::punch_hole(&self.target, start..end)?;
                self.was_written.store(true, Ordering::Relaxed);
                if let Some(hashes) = &self.hashes {
                    hashes.forget(&(start..end))?;
                }
            }
        }
        Ok(())
    }

    fn copy_chunk(&self, chunk: &Range<u64>, buffers: &mut Buffers) -> io::Result<()> {
        let wanted = content::read(&self.source, chunk, &mut buffers.source)?;
        let Some(hashes) = &self.hashes else {
            return self.compare_and_write(chunk, wanted, &mut buffers.target);
        };
        let old_hashes = hashes.read(chunk, &mut buffers.hashes)?;
        let mut new_hashes = Vec::with_capacity(old_hashes.len());
        let is_new = chunk.start >= self.old_size;
        if is_new {
            self.write(wanted, chunk.start)?;
        }
        for (block, old_hash) in content::cut(chunk, BLOCK_BYTES).zip(old_hashes) {
            let bytes = &wanted[(block.start - chunk.start) as usize..(block.end - chunk.start) as usize];
            let new_hash = hashes.hash(bytes);
            new_hashes.push(new_hash);
            if is_new {
                continue;
            }
            if *old_hash == UNKNOWN || new_hash == UNKNOWN {
                self.compare_and_write(&block, bytes, &mut buffers.target)?;
            } else if new_hash != *old_hash {
                self.write(bytes, block.start)?;
            }
        }
        if new_hashes != old_hashes {
            hashes.write(chunk, &new_hashes)?;
        }
        Ok(())
    }

    /// Reads this range of the target, and writes the pages that differ.
    fn compare_and_write(&self, range: &Range<u64>, wanted: &[u8], buffer: &mut Vec<u8>) -> io::Result<()> {
        if range.start >= self.old_size {
            return self.write(wanted, range.start);
        }
        let present = content::read(&self.target, range, buffer)?;
        let pages = wanted.chunks(PAGE_BYTES).zip(present.chunks(PAGE_BYTES));
        let differs: Vec<bool> = pages.map(|(wanted, present)| wanted != present).collect();
        let mut start = 0;
        for run in differs.chunk_by(|one, next| one == next) {
            let end = wanted.len().min(start + run.len() * PAGE_BYTES);
            if run[0] {
                self.write(&wanted[start..end], range.start + start as u64)?;
            }
            start = end;
        }
        Ok(())
    }

    fn write(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.was_written.store(true, Ordering::Relaxed);
        self.target.write_all_at(bytes, offset)
    }
}
