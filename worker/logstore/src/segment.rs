//! Segments: the files of a task's log, in its container's directory and in the store.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use skep_keeper::log::{HEADER_BYTES, LogLine, numbered, serial};
use skep_model::TaskId;

pub(crate) const PLAIN: &str = "log";
pub(crate) const COMPRESSED: &str = "gz";
/// The least that a file takes on disk.
pub(crate) const BLOCK_BYTES: u64 = 4096;

/// Tells the segments of one task apart, and orders them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SegmentKey {
    /// The time of its first line.
    pub(crate) begin_ns: u64,
    /// The keeper's number for the file.
    pub(crate) serial: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Segment {
    pub(crate) task: TaskId,
    pub(crate) slot: u32,
    pub(crate) key: SegmentKey,
}

/// A segment's file.
#[derive(Clone, Debug)]
pub(crate) struct SegmentFile {
    pub(crate) segment: Segment,
    pub(crate) is_compressed: bool,
    /// Whether its container has it too. It may still grow then, and takes no room of its own.
    pub(crate) is_shared: bool,
    pub(crate) bytes: u64,
    /// When its last line was written, by the file system's coarse clock.
    pub(crate) written_ns: u64,
}

impl Segment {
    pub(crate) fn path(&self, directory: &Path, extension: &str) -> PathBuf {
        let Self { task, slot, key } = *self;
        directory.join(format!("{task}.{slot}.{}.{}.{extension}", key.begin_ns, key.serial))
    }

    fn parse(name: &str) -> Option<(Self, bool)> {
        let [task, slot, begin, serial, extension] = name.split('.').collect::<Vec<_>>()[..] else {
            return None;
        };
        let key = SegmentKey { begin_ns: begin.parse().ok()?, serial: serial.parse().ok()? };
        let segment = Self { task: task.parse().ok()?, slot: slot.parse().ok()?, key };
        [PLAIN, COMPRESSED].contains(&extension).then_some((segment, extension == COMPRESSED))
    }
}

impl SegmentFile {
    pub(crate) fn path(&self, directory: &Path) -> PathBuf {
        self.segment.path(directory, if self.is_compressed { COMPRESSED } else { PLAIN })
    }

    /// What it adds to the disk's usage.
    pub(crate) fn disk_bytes(&self) -> u64 {
        if self.is_shared { 0 } else { self.bytes.next_multiple_of(BLOCK_BYTES) }
    }
}

/// The segments in a service's directory. One that is compressed meanwhile may be listed twice, or not at all.
pub(crate) fn stored(directory: &Path) -> io::Result<Vec<SegmentFile>> {
    let mut files = Vec::new();
    for entry in if_found(fs::read_dir(directory))?.into_iter().flatten() {
        let entry = entry?;
        let Some((segment, is_compressed)) = entry.file_name().to_str().and_then(Segment::parse) else {
            continue;
        };
        let Some(found) = if_found(entry.metadata())? else { continue };
        let (is_shared, written_ns) = (!is_compressed && found.nlink() > 1, nanoseconds(found.modified()?));
        files.push(SegmentFile { segment, is_compressed, is_shared, bytes: found.len(), written_ns });
    }
    Ok(files)
}

/// Opens the files of a container's log that have lines, newest first. That is the direction in which rotation moves them,
/// so none is missed, though one may come twice. It leaves one name unused at a time.
pub(crate) fn of_container(log: &Path) -> impl Iterator<Item = io::Result<(SegmentKey, File)>> {
    let mut unused = 0;
    let opened =
        (0..).map(move |number| if_found(File::open(numbered(log, number)))).map_while(move |file| {
            unused = if matches!(file, Ok(Some(_))) { 0 } else { unused + 1 };
            (unused < 2).then_some(file)
        });
    opened.filter_map(|file| {
        let keyed = |file: File| Ok(key_of(&file)?.map(|key| (key, file)));
        file.and_then(|file| file.map_or(Ok(None), keyed)).transpose()
    })
}

/// None until the file has the beginning of a line.
fn key_of(file: &File) -> io::Result<Option<SegmentKey>> {
    // After a failed write, the keeper begins with an empty line.
    let mut head = [0; HEADER_BYTES + 1];
    if file.read_at(&mut head, 0)? < head.len() {
        return Ok(None);
    }
    let begin_ns = LogLine::parse(head.trim_ascii_start()).map_or(0, |line| line.timestamp_ns);
    Ok(Some(SegmentKey { begin_ns, serial: serial(file) }))
}

pub(crate) fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

pub(crate) fn nanoseconds(time: SystemTime) -> u64 {
    u64::try_from(time.duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos()).unwrap_or(u64::MAX)
}
