//! Remembers which files of a large build context the daemon has, so that the next build sends only what has changed.
//!
//! As in git's index, a file counts as unchanged while its metadata is. If the note or the daemon's copy is lost, the whole context
//! is sent again.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, Metadata};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use ring::rand::SystemRandom;
use sha2::{Digest, Sha256};
use skep_client::cache_directory;
use skep_model::protocol::KEPT_CONTEXT_BYTES_MIN;

/// Some file systems count time in steps of two seconds. A file that is younger may change again without a trace.
const SETTLED_AFTER: Duration = Duration::from_secs(2);
/// No daemon keeps a context for longer.
const NOTE_KEPT: Duration = Duration::from_secs(24 * 3600);
/// The stamp of a file that has to be sent again in any case.
const UNSETTLED: u64 = 0;
const ID_BYTES: usize = 16;
const TAR_HEADER_BYTES: u64 = 512;

/// The note of the last build, and that of this one.
#[derive(Debug)]
pub(super) struct SentFiles {
    path: PathBuf,
    /// The id under which the daemon has kept the last context.
    pub(super) previous_id: Option<String>,
    /// The id for this one. Whoever knows it can build with the files.
    pub(super) id: String,
    /// The stamps of the last build's files that this one has not come to.
    unseen: BTreeMap<OsString, u64>,
    /// The id, and then for each file its stamp, its name and a zero byte.
    note: Vec<u8>,
    context_bytes: u64,
    /// In seconds since 1970.
    settled_before: i64,
}

impl SentFiles {
    /// For a build that sends everything. None if the user has no home directory.
    pub(super) fn of(daemon: &str, root: &Path, dockerfile: &Path) -> Option<Self> {
        let name = Sha256::digest(
            [daemon.as_bytes(), root.as_os_str().as_bytes(), dockerfile.as_os_str().as_bytes()].join(&0),
        );
        Self::at(cache_directory()?.join("build-contexts").join(hex::encode(name)), SystemTime::now())
    }

    pub(super) fn at(path: PathBuf, now: SystemTime) -> Option<Self> {
        let id: [u8; ID_BYTES] = ring::rand::generate(&SystemRandom::new()).ok()?.expose();
        let settled_before =
            now.duration_since(UNIX_EPOCH + SETTLED_AFTER).ok()?.as_secs().try_into().ok()?;
        Some(Self {
            path,
            previous_id: None,
            id: hex::encode(id),
            unseen: BTreeMap::new(),
            note: id.to_vec(),
            context_bytes: 0,
            settled_before,
        })
    }

    /// Goes on from the last build. Its note is used up, as the daemon's copy will be.
    pub(super) fn resumed(mut self) -> Self {
        if let Ok(note) = fs::read(&self.path)
            && fs::remove_file(&self.path).is_ok()
            && let Some((id, stamps)) = decode(&note)
        {
            self.previous_id = Some(id);
            self.unseen = stamps;
        }
        self
    }

    /// Notes a file before it is read. Returns whether the daemon has it already.
    pub(super) fn note(&mut self, name: &Path, metadata: &Metadata) -> bool {
        let stamp = if metadata.ctime() < self.settled_before { stamp(metadata) } else { UNSETTLED };
        self.note.extend(stamp.to_le_bytes());
        self.note.extend(name.as_os_str().as_bytes());
        self.note.push(0);
        self.context_bytes += TAR_HEADER_BYTES + if metadata.is_file() { metadata.len() } else { 0 };
        self.unseen.remove(name.as_os_str()) == Some(stamp) && stamp != UNSETTLED
    }

    /// Once all files are noted: those that only the daemon has.
    pub(super) fn removed(&self) -> impl Iterator<Item = &Path> {
        self.unseen.keys().map(Path::new)
    }

    /// Writes the note with a checksum, because one that lacks a name would leave a deleted file in later images.
    pub(super) fn save(&self) -> io::Result<()> {
        let Some(directory) = self.path.parent().filter(|_| self.context_bytes >= KEPT_CONTEXT_BYTES_MIN)
        else {
            return Ok(());
        };
        fs::create_dir_all(directory)?;
        let mut file = tempfile::NamedTempFile::new_in(directory)?;
        file.write_all(&Sha256::digest(&self.note))?;
        file.write_all(&self.note)?;
        file.persist(&self.path)?;
        for other in fs::read_dir(directory)?.flatten() {
            if other.metadata()?.modified()?.elapsed().is_ok_and(|age| age > NOTE_KEPT) {
                fs::remove_file(other.path())?;
            }
        }
        Ok(())
    }
}

/// A program can set a file's modification time back, but not the time of its last change.
fn stamp(file: &Metadata) -> u64 {
    let mut hasher = DefaultHasher::new();
    (
        file.dev(),
        file.ino(),
        file.len(),
        file.mode(),
        file.mtime(),
        file.mtime_nsec(),
        file.ctime(),
        file.ctime_nsec(),
    )
        .hash(&mut hasher);
    hasher.finish()
}

fn decode(file: &[u8]) -> Option<(String, BTreeMap<OsString, u64>)> {
    let (checksum, note) = file.split_at_checked(Sha256::output_size())?;
    if *checksum != *Sha256::digest(note) {
        return None;
    }
    let (id, mut rest) = note.split_at_checked(ID_BYTES)?;
    let mut stamps = Vec::new();
    while let Some((stamp, tail)) = rest.split_first_chunk() {
        let name = tail.split(|byte| *byte == 0).next()?;
        stamps.push((OsStr::from_bytes(name).to_owned(), u64::from_le_bytes(*stamp)));
        rest = tail.get(name.len() + 1..)?;
    }
    Some((hex::encode(id), stamps.into_iter().collect()))
}
