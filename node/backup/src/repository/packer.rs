//! Gathers blobs into packs, and packs into index files. Several threads can add at once.

use std::mem::take;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use parking_lot::Mutex;

use super::{Files, Folder};
use crate::Result;
use crate::format::{Blob, IndexRecord, PackRecord, PackWriter};

/// With a full pack more, a file has less than 4 MiB of JSON.
const FILE_BLOBS: usize = 20_000;
/// An interrupted backup has to store at most so many packs again.
const FILE_PACKS: usize = 256;

pub(crate) struct Packer<'a> {
    files: Files<'a>,
    /// One for each kind of blob.
    open: [Mutex<PackWriter>; 2],
    index: IndexWriter<'a>,
    stored_bytes: AtomicU64,
}

impl<'a> Packer<'a> {
    pub(crate) fn new(files: Files<'a>) -> Self {
        Self {
            files,
            open: Default::default(),
            index: IndexWriter::new(files),
            stored_bytes: AtomicU64::new(0),
        }
    }

    /// The blob's offset and length are ignored. The thread that finds a pack full stores it.
    pub(crate) fn add(&self, blob: Blob, sealed: Vec<u8>) -> Result<()> {
        let mut open = self.open[blob.kind as usize].lock();
        let full = (!open.has_room(&sealed)).then(|| take(&mut *open));
        open.add(blob, &sealed);
        drop((open, sealed));
        full.map_or(Ok(()), |pack| self.store(pack))
    }

    /// Stores the rest, and returns the size of all packs.
    pub(crate) fn finish(self) -> Result<u64> {
        let rest = self.open.iter().map(|open| take(&mut *open.lock()));
        rest.filter(|pack| !pack.is_empty()).try_for_each(|pack| self.store(pack))?;
        self.index.finish()?;
        Ok(self.stored_bytes.into_inner())
    }

    fn store(&self, pack: PackWriter) -> Result<()> {
        let (record, bytes) = pack.finish(self.files.cipher);
        self.stored_bytes.fetch_add(bytes.len() as u64, Relaxed);
        self.files.write(&Folder::Data.path(record.id), bytes.into())?;
        self.index.add(record)
    }
}

pub(crate) struct IndexWriter<'a> {
    files: Files<'a>,
    open: Mutex<IndexRecord>,
}

impl<'a> IndexWriter<'a> {
    pub(crate) fn new(files: Files<'a>) -> Self {
        Self { files, open: Mutex::default() }
    }

    /// The pack must be stored already.
    pub(crate) fn add(&self, pack: PackRecord) -> Result<()> {
        let mut open = self.open.lock();
        open.packs.push(pack);
        let blobs: usize = open.packs.iter().map(|pack| pack.blobs.len()).sum();
        let full = (blobs >= FILE_BLOBS || open.packs.len() >= FILE_PACKS).then(|| take(&mut *open));
        drop(open);
        self.store(&full.unwrap_or_default())
    }

    pub(crate) fn finish(&self) -> Result<()> {
        self.store(&take(&mut *self.open.lock()))
    }

    fn store(&self, record: &IndexRecord) -> Result<()> {
        if record.packs.is_empty() { Ok(()) } else { self.files.write_json(Folder::Index, record).map(drop) }
    }
}
