//! Makes one file of a mirror equal to its source.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

use rustix::io::Errno;

use crate::error::ActionContext;
use crate::tree::{Writers, content};
use crate::{Result, Stop};

/// The unit in which differences are written.
const PAGE_BYTES: usize = 4 << 10;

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

/// Compares two files, and writes only what differs.
pub(super) struct Comparison<'a> {
    pub(super) source: &'a File,
    pub(super) target: &'a File,
    pub(super) size: u64,
    /// The source's path, for messages.
    pub(super) shown: &'a (dyn Fn() -> String + Sync),
}

impl Comparison<'_> {
    /// Returns whether the target was changed.
    pub(super) fn run(&self, writers: Writers, stop: &Stop) -> Result<bool> {
        let what = || format!("copy {}", (self.shown)());
        let extents = content::extents(self.source, self.size, 1).doing(what)?;
        let before = self.target.metadata().doing(what)?.len();
        if before != self.size {
            self.target.set_len(self.size).doing(what)?;
        }
        let punched = before != 0 && self.punch_holes(&extents).doing(what)?;
        let written = content::in_shares(&content::chunks(&extents), writers, |chunks| {
            let (mut buffers, mut written) = (Default::default(), false);
            for chunk in chunks {
                stop.check()?;
                written |= self.chunk(chunk, chunk.start >= before, &mut buffers).doing(what)?;
            }
            Ok(written)
        })?;
        Ok(before != self.size || punched || written.contains(&true))
    }

    fn punch_holes(&self, extents: &[Range<u64>]) -> io::Result<bool> {
        let starts = std::iter::once(0).chain(extents.iter().map(|extent| extent.end));
        // A hole at the end includes the rest of its last page.
        let ends =
            extents.iter().map(|extent| extent.start).chain([self.size.next_multiple_of(PAGE_BYTES as u64)]);
        let mut punched = false;
        for (start, end) in starts.zip(ends).filter(|(start, end)| *start < self.size.min(*end)) {
            if content::next_data(self.target, start)?.is_some_and(|data| data < end) {
                content::punch_hole(self.target, start..end)?;
                punched = true;
            }
        }
        Ok(punched)
    }

    fn chunk(&self, chunk: &Range<u64>, is_new: bool, buffers: &mut [Vec<u8>; 2]) -> io::Result<bool> {
        let [ours, theirs] = buffers;
        let wanted = content::read(self.source, chunk, ours)?;
        if is_new {
            return self.target.write_all_at(wanted, chunk.start).map(|()| true);
        }
        let present = content::read(self.target, chunk, theirs)?;
        let pages = wanted.chunks(PAGE_BYTES).zip(present.chunks(PAGE_BYTES));
        let differs: Vec<bool> = pages.map(|(wanted, present)| wanted != present).collect();
        let mut start = 0;
        for run in differs.chunk_by(|one, next| one == next) {
            let end = wanted.len().min(start + run.len() * PAGE_BYTES);
            if run[0] {
                self.target.write_all_at(&wanted[start..end], chunk.start + start as u64)?;
            }
            start = end;
        }
        Ok(differs.contains(&true))
    }
}
