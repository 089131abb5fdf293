//! The snapshot file: a description of what it covers, then the owner's state, sealed together.
//!
//! Snapshots are built, installed, resealed and sent on different threads at the same time. So each writer has a file of its own,
//! which becomes the current one under a lock, and each reader opens the file only once.

use std::collections::BTreeSet;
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
/// The file name of a received snapshot while it is installed.
const INSTALLED: &str = "installed";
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
        self.open(CURRENT)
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
        self.replace(meta, || Ok(writer.finish().map(drop)?))?;
        // Raft purges what the result covers, so a newer one must be durable first.
        let _unchanged = self.current.lock();
        self.current()?.ok_or_else(vanished)
    }

    /// Makes a received snapshot the current one.
    pub(crate) fn adopt(&self, meta: &SnapshotMeta, mut data: SnapshotData) -> io::Result<()> {
        let mut writer = SealedWriter::create(self.disk.clone(), &self.keys, INSTALLED)?;
        io::copy(&mut data.reader, &mut writer)?;
        let rename = || {
            writer.finish()?;
            self.rename_to_current(INSTALLED)
        };
        if !self.replace(meta, rename)? {
            return Err(io::Error::other("a newer snapshot was installed in the meantime"));
        }
        self.remove(RECEIVED)
    }

    /// Removes files that a killed process left unfinished.
    pub(crate) fn tidy(&self) -> io::Result<()> {
        [RECEIVED, INSTALLED, RESEALED].into_iter().try_for_each(|name| self.remove(name))
    }

    /// Encrypts the current snapshot again with the current key. After a crash, either the old or the new
    /// file is there, complete.
    pub(crate) fn reseal(&self) -> io::Result<()> {
        let Some((covered, mut data)) = self.current()? else { return Ok(()) };
        let mut writer = SealedWriter::create(self.disk.clone(), &self.keys, RESEALED)?;
        io::copy(&mut data.reader, &mut writer)?;
        writer.finish()?;
        let current = self.current.lock();
        if *current != Some(covered) {
            // Another snapshot replaced it in the meantime, sealed with either key. The caller checks which
            // keys are in use.
            return self.remove(RESEALED);
        }
        self.rename_to_current(RESEALED)
    }

    /// The keys that the directory's files need. A snapshot may have been begun with an older key, and would be missed if it were
    /// renamed meanwhile.
    pub(crate) fn keys_in_use(&self) -> io::Result<BTreeSet<u8>> {
        let _unchanged = self.current.lock();
        Ok(skep_log::keys_in_use(&*self.disk)?)
    }

    fn rename_to_current(&self, name: &str) -> io::Result<()> {
        self.disk.rename(name, CURRENT)?;
        self.disk.sync_dir()
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        match self.disk.remove(name) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Lets `rename` make a written snapshot the current one. Returns false if the current one is newer.
    fn replace(&self, meta: &SnapshotMeta, rename: impl FnOnce() -> io::Result<()>) -> io::Result<bool> {
        let mut current = self.current.lock();
        if current.as_ref().is_some_and(|current| current.last_log_id > meta.last_log_id) {
            return Ok(false);
        }
        rename()?;
        self.set_current(&mut current, meta);
        Ok(true)
    }

    /// Starts a file for a snapshot that is being received.
    pub(crate) fn receive(&self) -> io::Result<SealedWriter> {
        Ok(SealedWriter::create(self.disk.clone(), &self.keys, RECEIVED)?)
    }

    /// Finishes the file and returns the snapshot in it.
    pub(crate) fn received(&self, writer: SealedWriter) -> io::Result<(SnapshotMeta, SnapshotData)> {
        writer.finish()?;
        self.open(RECEIVED)?.ok_or_else(vanished)
    }

    fn open(&self, name: &str) -> io::Result<Option<(SnapshotMeta, SnapshotData)>> {
        let Some(mut reader) = SealedReader::open(&*self.disk, &self.keys, name)? else { return Ok(None) };
        let meta = read_meta(&mut reader)?;
        reader.rewind();
        Ok(Some((meta, SnapshotData { reader })))
    }
}

fn vanished() -> io::Error {
    io::Error::other("a snapshot vanished while it was opened")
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
    use super::*;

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
    fn the_key_of_a_snapshot_is_found_while_it_gets_its_name() {
        for _ in 0..500 {
            let keys = skep_log::Key::new(1, [5; 32]).into();
            let snapshots = Snapshots::new(Arc::new(skep_log::MemoryDisk::default()), keys);
            let (begun, has_begun) = std::sync::mpsc::sync_channel(0);
            let state: SnapshotWriter = Box::new(move |_| begun.send(()).map_err(io::Error::other));
            std::thread::scope(|scope| {
                let building = scope.spawn(|| snapshots.build(&SnapshotMeta::default(), state).unwrap());
                has_begun.recv().unwrap();
                while !building.is_finished() {
                    assert_eq!(snapshots.keys_in_use().unwrap(), BTreeSet::from([1]));
                }
            });
        }
    }
}
