//! Reads trees. They are small and lie side by side, so their packs are read in larger parts, which are kept a while.

use std::collections::VecDeque;

use super::blobs::open;
use super::{Files, Index, IndexEntry, read_blob};
use crate::Result;
use crate::error::unless_damaged;
use crate::format::{BlobKind, Id, TreeReader};

/// A part starts at a multiple of this, and has twice the length. So it holds every short tree that starts in its first half.
const STRIDE: u32 = 256 << 10;
const PARTS_KEPT: usize = 24;

pub(crate) struct Trees<'a> {
    files: Files<'a>,
    index: &'a Index,
    /// By pack and offset, the one that was used last first.
    parts: VecDeque<((u32, u32), Vec<u8>)>,
}

impl<'a> Trees<'a> {
    pub(crate) fn new(files: Files<'a>, index: &'a Index) -> Self {
        Self { files, index, parts: VecDeque::new() }
    }

    pub(crate) fn read(&mut self, id: Id) -> Result<TreeReader> {
        self.files.progress.check()?;
        let short = self.index.copies(BlobKind::Tree, id).first().filter(|entry| entry.blob.length <= STRIDE);
        let bytes = match short.map(|entry| self.read_short(entry)).transpose()?.flatten() {
            Some(bytes) => bytes,
            None => read_blob(self.files, self.index, BlobKind::Tree, id)?,
        };
        Ok(TreeReader::new(id, bytes))
    }

    fn read_short(&mut self, entry: &IndexEntry) -> Result<Option<Vec<u8>>> {
        let (pack, start) = (self.index.pack(entry), entry.blob.offset / STRIDE * STRIDE);
        let key = (entry.pack, start);
        let part = match self.parts.iter().position(|part| part.0 == key).and_then(|at| self.parts.remove(at))
        {
            Some((_, part)) => part,
            None => {
                let length = u64::from(2 * STRIDE).min(pack.size_bytes - u64::from(start));
                unless_damaged(self.files.read_pack(pack.id, start.into(), length))?.unwrap_or_default()
            }
        };
        let at = (entry.blob.offset - start) as usize;
        let sealed = part.get(at..at + entry.blob.length as usize).unwrap_or_default();
        let plain = open(self.files.cipher, &entry.blob, sealed);
        self.parts.push_front((key, part));
        self.parts.truncate(PARTS_KEPT);
        Ok(plain)
    }
}
