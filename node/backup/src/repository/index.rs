//! Where each blob is: what the index files say, as far as the packs in the storage agree.

use std::ops::Range;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use bytes::Bytes;
use parking_lot::Mutex;

use super::{Files, Folder};
use crate::Result;
use crate::error::unless_damaged;
use crate::format::{Blob, BlobKind, Id, IndexRecord, PackRecord};
use crate::parallel::each;

/// A copy of a blob.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct IndexEntry {
    pub(crate) blob: Blob,
    /// A position in [`Index::packs`].
    pub(crate) pack: u32,
}

const _: () = assert!(size_of::<IndexEntry>() == 52, "the crate's documentation gives this size");

impl IndexEntry {
    pub(crate) fn place(&self) -> (u32, u32) {
        (self.pack, self.blob.offset)
    }
}

pub(crate) struct Pack {
    pub(crate) id: Id,
    pub(crate) size_bytes: u64,
    /// The position of the first index file that lists it.
    pub(crate) file: Option<usize>,
    /// Some of its blobs may be lost, so backups rely on none.
    suspect: AtomicBool,
}

impl Pack {
    pub(crate) fn is_suspect(&self) -> bool {
        self.suspect.load(Relaxed)
    }

    pub(crate) fn suspect(&self) {
        self.suspect.store(true, Relaxed);
    }
}

pub(crate) struct IndexFile {
    pub(crate) id: Id,
    pub(crate) blobs: usize,
    pub(crate) is_readable: bool,
    /// Whether it lists a pack that is gone, or that another file lists too.
    pub(crate) has_surplus: bool,
}

pub(crate) struct Index {
    /// Sorted by blob.
    pub(crate) entries: Vec<IndexEntry>,
    /// All that are in the storage, sorted.
    pub(crate) packs: Vec<Pack>,
    pub(crate) files: Vec<IndexFile>,
    /// Packs that are listed, but not in the storage.
    pub(crate) missing: Vec<Id>,
    /// The packs that have a note of damage, sorted.
    pub(crate) noted: Vec<Id>,
}

impl Index {
    /// Snapshots must be listed before this, or the newest may have blobs that it lacks.
    pub(crate) fn load(files: Files<'_>) -> Result<Self> {
        let (names, noted) = (files.ids(Folder::Index)?, files.ids(Folder::Damaged)?);
        let pack = |(id, size_bytes)| Pack {
            id,
            size_bytes,
            file: None,
            suspect: noted.binary_search(&id).is_ok().into(),
        };
        let packs = files.sizes(Folder::Data)?.into_iter().map(pack).collect();
        let mut index = Self { entries: Vec::new(), packs, files: Vec::new(), missing: Vec::new(), noted };
        let shared = Mutex::new(&mut index);
        each(names, |id| {
            let record = unless_damaged(files.read_json(Folder::Index, id))?;
            shared.lock().add_file(id, record);
            Ok(())
        })?;
        index.sort();
        Ok(index)
    }

    /// The positions of a blob's copies.
    pub(crate) fn find(&self, kind: BlobKind, id: Id) -> Range<usize> {
        let start = self.entries.partition_point(|entry| (&entry.blob.id, entry.blob.kind) < (&id, kind));
        let is_copy = |entry: &&IndexEntry| entry.blob.id == id && entry.blob.kind == kind;
        start..start + self.entries[start..].iter().take_while(is_copy).count()
    }

    pub(crate) fn copies(&self, kind: BlobKind, id: Id) -> &[IndexEntry] {
        &self.entries[self.find(kind, id)]
    }

    /// Whether a backup can rely on the blob.
    pub(crate) fn has(&self, kind: BlobKind, id: Id) -> bool {
        self.copies(kind, id).iter().any(|entry| !self.pack(entry).is_suspect())
    }

    pub(crate) fn pack(&self, entry: &IndexEntry) -> &Pack {
        &self.packs[entry.pack as usize]
    }

    /// The positions of all entries, in the order of their places.
    pub(crate) fn by_place(&self) -> PackIndex<'_> {
        let mut positions: Vec<u32> = (0..self.entries.len() as u32).collect();
        positions.sort_unstable_by_key(|at| self.entries[*at as usize].place());
        PackIndex { index: self, positions }
    }

    /// Tells later backups which packs have become suspect.
    pub(crate) fn note_damage(&self, files: Files<'_>) -> Result<()> {
        let is_new = |pack: &&Pack| pack.is_suspect() && self.noted.binary_search(&pack.id).is_err();
        let note =
            Bytes::from_static(b"Skep found this pack damaged, and does not use it for new backups.\n");
        self.packs
            .iter()
            .filter(is_new)
            .try_for_each(|pack| files.write(&Folder::Damaged.path(pack.id), note.clone()))
    }

    /// Takes only what a pack of its size can hold, so that a small index file cannot fill the memory.
    pub(super) fn add_pack(&mut self, at: usize, record: &PackRecord) {
        let pack = &self.packs[at];
        let (before, mut room) = (self.entries.len(), pack.size_bytes);
        for blob in record.blobs.iter().filter(|blob| blob.fits(pack.size_bytes)) {
            let Some(left) = room.checked_sub(blob.length.into()) else { break };
            room = left;
            self.entries.push(IndexEntry { blob: *blob, pack: at as u32 });
        }
        if record.size_bytes() != pack.size_bytes || self.entries.len() - before < record.blobs.len() {
            pack.suspect();
        }
    }

    pub(super) fn sort(&mut self) {
        self.entries.sort_unstable_by_key(|entry| (entry.blob.id, entry.blob.kind, entry.place()));
        self.entries.dedup();
        self.entries.shrink_to_fit();
    }

    fn add_file(&mut self, id: Id, record: Option<IndexRecord>) {
        let mut file = IndexFile { id, blobs: 0, is_readable: record.is_some(), has_surplus: false };
        for pack in record.unwrap_or_default().packs {
            match self.packs.binary_search_by_key(&pack.id, |pack| pack.id) {
                Ok(at) if self.packs[at].file.is_none() => {
                    self.packs[at].file = Some(self.files.len());
                    file.blobs += pack.blobs.len();
                    self.add_pack(at, &pack);
                }
                Ok(_) => file.has_surplus = true,
                Err(_) => {
                    file.has_surplus = true;
                    // Enough for any message.
                    self.missing.extend((self.missing.len() < 10_000).then_some(pack.id));
                }
            }
        }
        self.files.push(file);
    }
}

/// The index, pack by pack.
pub(crate) struct PackIndex<'a> {
    index: &'a Index,
    positions: Vec<u32>,
}

impl PackIndex<'_> {
    /// The positions of a pack's entries, by offset.
    pub(crate) fn positions(&self, pack: usize) -> impl Iterator<Item = usize> {
        let pack_of = move |at: &u32| self.index.entries[*at as usize].pack as usize;
        let start = self.positions.partition_point(|at| pack_of(at) < pack);
        self.positions[start..].iter().take_while(move |at| pack_of(at) == pack).map(|at| *at as usize)
    }

    pub(crate) fn entries(&self, pack: usize) -> Vec<IndexEntry> {
        self.positions(pack).map(|at| self.index.entries[at]).collect()
    }
}
