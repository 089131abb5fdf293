//! Keeps room for the log, so that a manager with a full disk can still start, vote and remove what fills the disk.
//!
//! The room is never freed in order to be used, because a task that keeps writing would get it first. It is allocated
//! behind the end of files instead: of the last segment, and of empty spare files that are renamed when a file is needed.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::Errno;

use crate::{meta, segment};

/// How the names of spare files begin.
pub(crate) const SPARE: &str = "spare-";
/// Bytes behind the end of the last segment. A task's change of state takes a few hundred.
const AHEAD_BYTES: u64 = 2 << 20;
/// They are allocated again when so many have been used.
const STEP_BYTES: u64 = 256 << 10;
/// Each start begins a segment.
const SEGMENTS: Spares = Spares { kind: "segment", count: 4, bytes: 1 << 20 };
/// A start or an election replaces the file of named values a few times.
const VALUES: Spares = Spares { kind: "values", count: 24, bytes: 8 << 10 };

struct Spares {
    kind: &'static str,
    count: u32,
    bytes: u64,
}

/// The spare files in the directory of a log.
#[derive(Debug)]
pub(crate) struct Reserve {
    directory: PathBuf,
    is_whole: AtomicBool,
}

impl Reserve {
    /// Makes the spare files that are missing, as far as there is room.
    pub(crate) fn open(directory: PathBuf) -> Self {
        let reserve = Self { directory, is_whole: AtomicBool::new(false) };
        reserve.refill();
        reserve
    }

    /// Creates an empty file. One without which the log cannot go on is a spare file if the disk is full.
    pub(crate) fn create(&self, name: &str) -> io::Result<()> {
        let path = self.directory.join(name);
        let spares = match segment::first_of(name) {
            Some(_) => SEGMENTS,
            None if name.starts_with(meta::FILE) => VALUES,
            None => return create(&path).map(drop),
        };
        let created = create(&path).map(|file| allocate(&file, 0, spares.bytes));
        if matches!(created, Ok(Ok(()))) {
            return Ok(());
        }
        let is_taken = self.paths(&spares).any(|spare| fs::rename(spare, &path).is_ok());
        self.is_whole.store(false, Ordering::Relaxed);
        // Without a spare file, writes take what room there is.
        if is_taken { Ok(()) } else { created.map(drop) }
    }

    /// Allocates room behind the end of a segment, and takes back what was used of the reserve, as far as the disk has
    /// room. `allocated` is the offset up to which the segment has it.
    pub(crate) fn keep_ahead(&self, segment: &File, end: u64, allocated: &mut u64) {
        if end + AHEAD_BYTES >= *allocated + STEP_BYTES && allocate(segment, end, AHEAD_BYTES).is_ok() {
            *allocated = end + AHEAD_BYTES;
        }
        self.refill();
    }

    /// Whether the reserve is all that is left. `probe` is an empty file.
    pub(crate) fn is_needed(probe: &File) -> bool {
        let free = rustix::fs::fstatvfs(probe).map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
        if free.is_ok_and(|free| free >= SEGMENTS.bytes) {
            return false;
        }
        // ext4 keeps blocks for root, which do not count as available.
        let is_full = allocate(probe, 0, SEGMENTS.bytes).is_err();
        probe.set_len(0).is_err() || is_full
    }

    fn refill(&self) {
        if !self.is_whole.swap(true, Ordering::Relaxed) {
            let fill = |spares: &Spares| self.paths(spares).all(|path| make_spare(&path, spares.bytes));
            self.is_whole.fetch_and([VALUES, SEGMENTS].iter().all(fill), Ordering::Relaxed);
        }
    }

    fn paths(&self, spares: &Spares) -> impl Iterator<Item = PathBuf> {
        (0..spares.count).map(|number| self.directory.join(format!("{SPARE}{}-{number}", spares.kind)))
    }
}

/// Returns whether the file is there with its room. One without it is removed.
fn make_spare(path: &Path, bytes: u64) -> bool {
    if fs::metadata(path).is_ok_and(|found| found.blocks() * 512 >= bytes) {
        return true;
    }
    let made = create(path).and_then(|file| allocate(&file, 0, bytes));
    made.inspect_err(|_| drop(fs::remove_file(path))).is_ok()
}

fn create(path: &Path) -> io::Result<File> {
    File::options().create(true).write(true).truncate(true).mode(0o600).open(path)
}

/// Allocates blocks without making the file longer. A file system that cannot do that gets only the inodes reserved.
fn allocate(file: &File, offset: u64, bytes: u64) -> io::Result<()> {
    match fallocate(file, FallocateFlags::KEEP_SIZE, offset, bytes) {
        Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
