//! Files as a copy sees them.

use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use crate::BuildError;

/// 1985-10-26, as npm has it. ZIP archives, and so Python's packages, can't hold files from before 1980.
const FIXED_TIME: u64 = 499_162_500;

/// Something in a tree of files.
#[derive(Debug, Clone)]
pub(crate) struct TreeEntry {
    /// Its path from what was selected. Empty for that itself.
    pub(crate) name: PathBuf,
    /// Where it is on this machine.
    pub(crate) path: PathBuf,
    pub(crate) kind: EntryKind,
    pub(crate) look: Look,
    /// The device and number of a file that has several names.
    pub(crate) number: Option<(u64, u64)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum EntryKind {
    Directory,
    File,
    Link(PathBuf),
}

/// The mode, the owner and the time of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Look {
    pub(crate) mode: u32,
    pub(crate) uid: u32,
    pub(crate) gid: u32,
    /// The seconds since 1970 at which it was last changed.
    pub(crate) time: u64,
}

impl Look {
    pub(crate) fn of(metadata: &Metadata) -> Self {
        Self {
            mode: metadata.mode() & 0o7777,
            uid: metadata.uid(),
            gid: metadata.gid(),
            time: u64::try_from(metadata.mtime()).unwrap_or(0),
        }
    }

    /// What is made without a model. The time is fixed, so that the layer is the same again.
    pub(crate) fn new(mode: u32, (uid, gid): (u32, u32)) -> Self {
        Self { mode, uid, gid, time: FIXED_TIME }
    }
}

impl TreeEntry {
    /// `None` for what can't be copied: sockets, pipes and devices.
    pub(crate) fn read(
        name: PathBuf,
        path: PathBuf,
        metadata: &Metadata,
    ) -> Result<Option<Self>, BuildError> {
        let kind = if metadata.is_dir() {
            EntryKind::Directory
        } else if metadata.is_symlink() {
            EntryKind::Link(fs::read_link(&path).map_err(BuildError::file("read", &path))?)
        } else if metadata.is_file() {
            EntryKind::File
        } else {
            return Ok(None);
        };
        let number = (metadata.is_file() && metadata.nlink() > 1).then(|| (metadata.dev(), metadata.ino()));
        Ok(Some(Self { name, path, kind, look: Look::of(metadata), number }))
    }

    pub(crate) fn is_directory(&self) -> bool {
        self.kind == EntryKind::Directory
    }
}

/// What a directory holds, sorted by name.
pub(crate) fn list(dir: &Path) -> Result<Vec<fs::DirEntry>, BuildError> {
    let entries = fs::read_dir(dir).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let mut entries = entries.map_err(BuildError::file("read", dir))?;
    entries.sort_by_key(fs::DirEntry::file_name);
    Ok(entries)
}
