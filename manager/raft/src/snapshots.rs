//! The snapshot file: a description of what it covers, then the owner's state, sealed together.

use std::io::{self, Read, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use skep_log::{Disk, Keys, SealedReader, SealedWriter};

use crate::state_machine::SnapshotWriter;
use crate::types::SnapshotMeta;

/// The file name of the current snapshot.
const CURRENT: &str = "snapshot";
/// The file name of a snapshot that is being received.
const RECEIVED: &str = "received";
/// The file name for the current snapshot while it is encrypted again with another key.
const RESEALED: &str = "resealed";
/// The maximum size of the description, in bytes. No list of members is as large.
const MAX_META: u32 = 1 << 20;

/// A snapshot that can be read, from the start of its unencrypted content.
#[derive(Debug)]
pub(crate) struct SnapshotData {
    pub(crate) reader: SealedReader,
}

/// The snapshot files of one node. Clones share them.
#[derive(Clone)]
pub(crate) struct Snapshots {
    disk: Arc<dyn Disk>,
    keys: Keys,
    /// What the current snapshot covers. Locked while the snapshot is replaced.
    current: Arc<Mutex<Option<SnapshotMeta>>>,
    /// The index after the last one that it covers. Every message needs it, and must not wait for the disk.
    next: Arc<AtomicU64>,
}

impl Snapshots {
    pub(crate) fn new(disk: Arc<dyn Disk>, keys: Keys) -> Self {
        Self { disk, keys, current: Arc::default(), next: Arc::default() }
    }

    /// The last index that the current snapshot covers.
    pub(crate) fn covers(&self) -> Option<u64> {
        self.next.load(Ordering::Acquire).checked_sub(1)
    }

    fn set_current(&self, current: &mut Option<SnapshotMeta>, meta: &SnapshotMeta) {
        *current = Some(meta.clone());
        self.next.store(meta.last_log_id.map_or(0, |last| last.index() + 1), Ordering::Release);
    }

    /// The size of the current snapshot on disk, in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.disk.open(CURRENT).and_then(|file| file.size()).unwrap_or_default()
    }

    /// The current snapshot, to be read from its start, and its description.
    pub(crate) fn current(&self) -> io::Result<Option<(SnapshotMeta, SnapshotData)>> {
        let Some(mut reader) = SealedReader::open(&*self.disk, &self.keys, CURRENT)? else { return Ok(None) };
        let meta = read_meta(&mut reader)?;
        Ok(Some((meta, self.open(CURRENT)?)))
    }

    /// Restores the state from the current snapshot and returns the snapshot's description.
    pub(crate) fn load(
        &self,
        restore: impl FnOnce(&mut dyn Read) -> io::Result<()>,
    ) -> io::Result<Option<SnapshotMeta>> {
        let Some(mut reader) = SealedReader::open(&*self.disk, &self.keys, CURRENT)? else { return Ok(None) };
        let meta = read_meta(&mut reader)?;
        restore(&mut reader)?;
        // Reads the rest, so that the end of the file is verified even if the owner does not read all of it.
        io::copy(&mut reader, &mut io::sink())?;
        self.set_current(&mut self.current.lock(), &meta);
        Ok(Some(meta))
    }

    /// Writes a snapshot of the state and makes it the current one. If a newer one was installed in the
    /// meantime, that one stays and is returned. This must not be an error, because Raft would treat it as a
    /// disk failure and stop.
    pub(crate) fn build(
        &self,
        meta: &SnapshotMeta,
        state: SnapshotWriter,
    ) -> io::Result<(SnapshotMeta, SnapshotData)> {
        let mut writer = SealedWriter::create(self.disk.clone(), &self.keys, CURRENT)?;
        let bytes = postcard::to_allocvec(meta).map_err(io::Error::other)?;
        writer.write_all(&(bytes.len() as u32).to_le_bytes())?;
        writer.write_all(&bytes)?;
        state(&mut writer)?;
        match self.replace(meta, writer)? {
            Some(data) => Ok((meta.clone(), data)),
            None => self.current()?.ok_or_else(|| io::Error::other("the newer snapshot vanished")),
        }
    }

    /// Makes a received snapshot the current one.
    pub(crate) fn adopt(&self, meta: &SnapshotMeta, mut data: SnapshotData) -> io::Result<()> {
        let mut writer = SealedWriter::create(self.disk.clone(), &self.keys, CURRENT)?;
        io::copy(&mut data.reader, &mut writer)?;
        if self.replace(meta, writer)?.is_none() {
            return Err(io::Error::other("a newer snapshot was installed in the meantime"));
        }
        self.remove(RECEIVED)
    }

    /// Removes files that a killed process left unfinished.
    pub(crate) fn tidy(&self) -> io::Result<()> {
        [RECEIVED, RESEALED].into_iter().try_for_each(|name| self.remove(name))
    }

    /// Encrypts the current snapshot again with the current key. After a crash, either the old or the new
    /// file is there, complete.
    pub(crate) fn reseal(&self) -> io::Result<()> {
        let Some(mut reader) = SealedReader::open(&*self.disk, &self.keys, CURRENT)? else { return Ok(()) };
        let covered = self.current.lock().clone();
        let mut writer = SealedWriter::create(self.disk.clone(), &self.keys, RESEALED)?;
        io::copy(&mut reader, &mut writer)?;
        writer.finish()?;
        let current = self.current.lock();
        if *current != covered {
            // Another snapshot replaced it in the meantime, sealed with either key. The caller checks which
            // keys are in use.
            return self.remove(RESEALED);
        }
        self.disk.rename(RESEALED, CURRENT)?;
        self.disk.sync_dir()
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        match self.disk.remove(name) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Makes the written snapshot the current one. Returns `None` if the current one is newer.
    fn replace(&self, meta: &SnapshotMeta, writer: SealedWriter) -> io::Result<Option<SnapshotData>> {
        let mut current = self.current.lock();
        if current.as_ref().is_some_and(|current| current.last_log_id > meta.last_log_id) {
            return Ok(None);
        }
        writer.finish()?;
        self.set_current(&mut current, meta);
        self.open(CURRENT).map(Some)
    }

    /// Starts a file for a snapshot that is being received.
    pub(crate) fn receive(&self) -> io::Result<SealedWriter> {
        Ok(SealedWriter::create(self.disk.clone(), &self.keys, RECEIVED)?)
    }

    /// Finishes the file and returns the snapshot in it.
    pub(crate) fn received(&self, writer: SealedWriter) -> io::Result<SnapshotData> {
        writer.finish()?;
        self.open(RECEIVED)
    }

    fn open(&self, name: &str) -> io::Result<SnapshotData> {
        let reader = SealedReader::open(&*self.disk, &self.keys, name)?;
        let reader = reader.ok_or_else(|| io::Error::other("a snapshot vanished while it was opened"))?;
        Ok(SnapshotData { reader })
    }
}

/// Whether the directory contains a snapshot.
pub(crate) fn exists(disk: &dyn Disk) -> io::Result<bool> {
    Ok(disk.list()?.iter().any(|name| name == CURRENT))
}

/// Reads the description at the start of a snapshot.
pub(crate) fn read_meta(reader: &mut dyn Read) -> io::Result<SnapshotMeta> {
    let mut length = [0; 4];
    reader.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length > MAX_META {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "the snapshot's description is too long"));
    }
    let mut bytes = vec![0; length as usize];
    reader.read_exact(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

#[cfg(test)]
mod tests {
    use openraft::vote::RaftLeaderId;
    use skep_log::MemoryDisk;

    use super::*;
    use crate::types::LogId;

    fn covers(index: u64) -> SnapshotMeta {
        let leader = openraft::impls::leader_id_std::LeaderId { term: 1, voted_for: 1 };
        SnapshotMeta {
            last_log_id: Some(LogId::new(leader.to_committed(), index)),
            ..SnapshotMeta::default()
        }
    }

    #[test]
    fn what_is_covered_is_known_while_the_snapshot_is_replaced() {
        let keys = skep_log::Key::new(1, [5; 32]).into();
        let snapshots = Snapshots::new(Arc::new(skep_log::MemoryDisk::default()), keys);
        assert_eq!(snapshots.covers(), None);
        let last_log_id = Some(crate::types::LogId::new_term_index(1, 7));
        snapshots
            .build(&SnapshotMeta { last_log_id, ..SnapshotMeta::default() }, Box::new(|_| Ok(())))
            .unwrap();
        let _replacing = snapshots.current.lock();
        assert_eq!(snapshots.covers(), Some(7));
    }

    #[test]
    fn one_that_took_longer_than_a_newer_one_gives_way() {
        let snapshots =
            Snapshots::new(Arc::new(MemoryDisk::default()), skep_log::Key::new(1, [1; 32]).into());
        let state = |text: &'static [u8]| -> SnapshotWriter { Box::new(move |out| out.write_all(text)) };
        assert_eq!(snapshots.build(&covers(10), state(b"new")).unwrap().0, covers(10));
        assert_eq!(snapshots.build(&covers(5), state(b"old")).unwrap().0, covers(10));
        let mut held = Vec::new();
        let loaded = snapshots.load(|reader| reader.read_to_end(&mut held).map(drop)).unwrap();
        assert_eq!((loaded, held.as_slice()), (Some(covers(10)), b"new".as_slice()));
    }
}
