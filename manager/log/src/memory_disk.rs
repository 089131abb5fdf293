//! An in-memory disk that can lose unsynced data, for tests and the simulator.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::disk::{Disk, DiskFile};

/// Writes reach the disk in pieces of this many bytes, independently of each other.
const SECTOR: usize = 512;

/// An in-memory disk; clones share its content. [`MemoryDisk::crash`] simulates a power cut: some unsynced
/// writes are lost, in any order and torn at sector borders, and unsynced creations, removals and renames are
/// undone from some point on.
#[derive(Clone, Debug, Default)]
pub struct MemoryDisk {
    state: Arc<Mutex<DiskState>>,
    /// The number of crashes before this handle was created.
    life: u64,
    /// Syncs wait while it is locked.
    thawed: Arc<Mutex<()>>,
}

#[derive(Debug, Default)]
struct DiskState {
    names: BTreeMap<String, u64>,
    synced_names: BTreeMap<String, u64>,
    moves: Vec<Move>,
    files: BTreeMap<u64, Content>,
    next: u64,
    /// Counts crashes. Disk and file handles from before the last crash are refused.
    life: u64,
    /// How many more appends succeed; `None` means no limit.
    budget: Option<u64>,
    syncs: u64,
}

#[derive(Clone, Debug)]
enum Move {
    Create(String, u64),
    Remove(String),
    Rename(String, String),
}

#[derive(Debug, Default)]
struct Content {
    bytes: Vec<u8>,
    synced: Vec<u8>,
    pending: Vec<Change>,
}

#[derive(Debug)]
enum Change {
    Write(usize, Vec<u8>),
    Truncate(usize),
}

impl MemoryDisk {
    /// Simulates a power cut. `seed` decides which unsynced data survives. Returns the disk for use after the
    /// crash. Every older disk and file handle fails from now on, so that a late write of a dead process
    /// changes nothing.
    #[must_use]
    pub fn crash(&self, seed: u64) -> Self {
        let mut random = seed;
        let mut state = self.state.lock();
        state.life += 1;
        let keep = draw(&mut random, state.moves.len() as u64 + 1) as usize;
        let mut names = std::mem::take(&mut state.synced_names);
        for step in state.moves.drain(..).take(keep) {
            apply(&mut names, step);
        }
        state.names = names.clone();
        state.synced_names = names;
        for content in state.files.values_mut() {
            content.crash(&mut random);
        }
        let alive: Vec<u64> = state.names.values().copied().collect();
        state.files.retain(|id, _| alive.contains(id));
        Self { life: state.life, ..self.clone() }
    }

    /// From now on, `left` more appends succeed and then every write fails as if the disk were full.
    pub fn fill_up_after(&self, left: Option<u64>) {
        self.state.lock().budget = left;
    }

    /// Lets syncs of files wait until the result is dropped.
    #[must_use]
    pub fn freeze(&self) -> impl Sized {
        self.thawed.lock()
    }

    /// The names of all files.
    pub(crate) fn names(&self) -> Vec<String> {
        self.state.lock().names.keys().cloned().collect()
    }

    /// The current bytes of a file, including unsynced ones.
    #[must_use]
    pub fn content(&self, name: &str) -> Option<Vec<u8>> {
        let state = self.state.lock();
        Some(state.files.get(state.names.get(name)?)?.bytes.clone())
    }

    /// Replaces the bytes of a file durably, without any open handle. Tests use it to damage files.
    pub fn overwrite(&self, name: &str, bytes: Vec<u8>) {
        let mut state = self.state.lock();
        if let Some(&id) = state.names.get(name) {
            state.files.insert(id, Content { synced: bytes.clone(), bytes, pending: Vec::new() });
        }
    }

    /// How many times files were synced.
    #[must_use]
    pub fn syncs(&self) -> u64 {
        self.state.lock().syncs
    }

    /// An independent disk with the same content; everything on it counts as synced.
    #[must_use]
    pub fn copy(&self) -> Self {
        let state = self.state.lock();
        let files = state.files.iter().map(|(&id, content)| {
            let bytes = content.bytes.clone();
            (id, Content { synced: bytes.clone(), bytes, pending: Vec::new() })
        });
        let state = DiskState {
            names: state.names.clone(),
            synced_names: state.names.clone(),
            files: files.collect(),
            next: state.next,
            ..DiskState::default()
        };
        Self { state: Arc::new(Mutex::new(state)), ..Self::default() }
    }

    fn alive(&self) -> io::Result<MutexGuard<'_, DiskState>> {
        let state = self.state.lock();
        if state.life != self.life {
            return Err(io::Error::other("this handle was opened before a crash"));
        }
        Ok(state)
    }
}

impl Content {
    fn crash(&mut self, random: &mut u64) {
        let mut bytes = std::mem::take(&mut self.synced);
        for change in self.pending.drain(..) {
            match change {
                Change::Truncate(size) => bytes.truncate(size),
                Change::Write(at, written) => {
                    let mut start = 0;
                    while start < written.len() {
                        let end = written.len().min(start + SECTOR - (at + start) % SECTOR);
                        if draw(random, 2) == 0 {
                            put(&mut bytes, at + start, &written[start..end]);
                        }
                        start = end;
                    }
                }
            }
        }
        self.bytes = bytes.clone();
        self.synced = bytes;
    }
}

impl Disk for MemoryDisk {
    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.alive()?.names.keys().cloned().collect())
    }

    fn create(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        let mut state = self.alive()?;
        let id = state.next;
        state.next += 1;
        state.files.insert(id, Content::default());
        state.names.insert(name.to_owned(), id);
        state.moves.push(Move::Create(name.to_owned(), id));
        Ok(Box::new(MemoryFile { disk: self.clone(), id }))
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        let state = self.alive()?;
        let &id = state.names.get(name).ok_or(io::ErrorKind::NotFound)?;
        Ok(Box::new(MemoryFile { disk: self.clone(), id }))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        let mut state = self.alive()?;
        state.names.remove(name).ok_or(io::ErrorKind::NotFound)?;
        state.moves.push(Move::Remove(name.to_owned()));
        Ok(())
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut state = self.alive()?;
        let id = state.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        state.names.insert(to.to_owned(), id);
        state.moves.push(Move::Rename(from.to_owned(), to.to_owned()));
        Ok(())
    }

    fn sync_dir(&self) -> io::Result<()> {
        let mut state = self.alive()?;
        state.moves.clear();
        state.synced_names = state.names.clone();
        Ok(())
    }

    fn describe(&self) -> String {
        "memory".to_owned()
    }
}

struct MemoryFile {
    disk: MemoryDisk,
    id: u64,
}

impl MemoryFile {
    fn with<T>(&self, work: impl FnOnce(&mut DiskState, &mut Content) -> io::Result<T>) -> io::Result<T> {
        let mut state = self.disk.alive()?;
        let mut content = state.files.remove(&self.id).ok_or(io::ErrorKind::NotFound)?;
        let result = work(&mut state, &mut content);
        state.files.insert(self.id, content);
        result
    }
}

impl DiskFile for MemoryFile {
    fn write_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.with(|state, content| {
            if let Some(left) = &mut state.budget {
                *left = left.checked_sub(1).ok_or(io::ErrorKind::StorageFull)?;
            }
            let at = offset as usize;
            put(&mut content.bytes, at, bytes);
            content.pending.push(Change::Write(at, bytes.to_vec()));
            Ok(())
        })
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.with(|_, content| {
            let start = usize::try_from(offset).map_err(|_| io::ErrorKind::UnexpectedEof)?;
            let found = content.bytes.get(start..start + buffer.len()).ok_or(io::ErrorKind::UnexpectedEof)?;
            buffer.copy_from_slice(found);
            Ok(())
        })
    }

    fn size(&self) -> io::Result<u64> {
        self.with(|_, content| Ok(content.bytes.len() as u64))
    }

    fn truncate(&mut self, size: u64) -> io::Result<()> {
        self.with(|_, content| {
            content.bytes.truncate(size as usize);
            content.pending.push(Change::Truncate(size as usize));
            Ok(())
        })
    }

    fn sync(&mut self) -> io::Result<()> {
        drop(self.disk.thawed.lock());
        self.with(|state, content| {
            state.syncs += 1;
            for change in content.pending.drain(..) {
                match change {
                    Change::Write(at, bytes) => put(&mut content.synced, at, &bytes),
                    Change::Truncate(size) => content.synced.truncate(size),
                }
            }
            Ok(())
        })
    }
}

fn apply(names: &mut BTreeMap<String, u64>, step: Move) {
    match step {
        Move::Create(name, id) => {
            names.insert(name, id);
        }
        Move::Remove(name) => {
            names.remove(&name);
        }
        Move::Rename(from, to) => {
            if let Some(id) = names.remove(&from) {
                names.insert(to, id);
            }
        }
    }
}

fn put(bytes: &mut Vec<u8>, at: usize, piece: &[u8]) {
    if bytes.len() < at {
        bytes.resize(at, 0);
    }
    // Filling first would take a debug build longer than everything else.
    let (over, beyond) = piece.split_at(piece.len().min(bytes.len() - at));
    bytes[at..at + over.len()].copy_from_slice(over);
    bytes.extend_from_slice(beyond);
}

/// A random number from 0 to `below - 1` (splitmix64, Steele, Lea and Flood 2014).
pub(crate) fn draw(state: &mut u64, below: u64) -> u64 {
    *state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let mut mixed = *state;
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    (mixed ^ (mixed >> 31)) % below.max(1)
}
