//! Resolves paths so that they cannot leave a directory.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;

use rustix::fs::{AtFlags, FileType, Mode, OFlags, Stat, mkdirat, openat, statat};
use rustix::io::{Errno, Result};
use skep_files::{Cursor, Walk, WalkEvent};

use crate::system::{is_mount_point, resolve, resolve_without_links};

const NEW_DIRECTORY: Mode = Mode::from_raw_mode(0o755);

/// A directory in which all paths stay inside.
#[derive(Debug)]
pub struct Root<'a> {
    directory: BorrowedFd<'a>,
    /// The directory of the last request, cached because entries of the same directory usually follow each other.
    last: Option<(OsString, OwnedFd)>,
    /// The paths of the directories that it has created.
    pub(crate) implied: BTreeSet<OsString>,
    pub(crate) refuses_links: bool,
}

impl<'a> Root<'a> {
    pub fn new(directory: BorrowedFd<'a>) -> Self {
        Self { directory, last: None, implied: BTreeSet::new(), refuses_links: false }
    }

    /// Opens the directory with this path. With `make`, missing directories are created.
    pub(crate) fn dir(&mut self, parts: &[&OsStr], make: bool) -> Result<BorrowedFd<'_>> {
        let path = parts.join(OsStr::new("/"));
        let known = self.last.take().filter(|(known, _)| *known == path);
        let found = match known {
            Some(known) => known,
            None => match self.resolve(&path) {
                Err(Errno::NOENT) if make => (path, self.make(parts)?),
                found => (path, found?),
            },
        };
        Ok(self.last.insert(found).1.as_fd())
    }

    /// Clears the cache, because the same path may now lead elsewhere.
    pub(crate) fn forget(&mut self) {
        self.last = None;
    }

    fn resolve(&self, path: &OsStr) -> Result<OwnedFd> {
        match self.refuses_links {
            true => resolve_without_links(self.directory, path),
            false => resolve(self.directory, path, OFlags::DIRECTORY),
        }
    }

    fn make(&mut self, parts: &[&OsStr]) -> Result<OwnedFd> {
        let mut dir = self.resolve(OsStr::new(""))?;
        for (at, name) in parts.iter().enumerate() {
            let path = parts.get(..=at).unwrap_or_default().join(OsStr::new("/"));
            dir = match self.resolve(&path) {
                Err(Errno::NOENT) => {
                    // Fails if there is a symbolic link whose target is missing; this is intended.
                    mkdirat(&dir, *name, NEW_DIRECTORY)?;
                    self.implied.insert(path.clone());
                    self.resolve(&path)?
                }
                found => found?,
            };
        }
        Ok(dir)
    }
}

/// Opens the file at an archive's path. Links in the path stay inside the root; the file itself must not be a
/// link.
pub fn open_file(root: &mut Root<'_>, path: &[u8]) -> io::Result<File> {
    let missing = || io::Error::from(io::ErrorKind::NotFound);
    let path = parts(path).map_err(io::Error::other)?;
    let (name, dir) = path.split_last().ok_or_else(missing)?;
    // Opening a pipe would block.
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = File::from(openat(root.dir(dir, false)?, *name, flags, Mode::empty())?);
    if file.metadata()?.is_file() { Ok(file) } else { Err(missing()) }
}

/// The status of this name in a directory, without following links; none if it does not exist.
pub(crate) fn look(dir: impl AsFd, name: &OsStr) -> Result<Option<Stat>> {
    match statat(dir, name, AtFlags::SYMLINK_NOFOLLOW) {
        Ok(found) => Ok(Some(found)),
        Err(Errno::NOENT) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Whether something is mounted on this name or below it.
pub(crate) fn has_mounts(dir: &OwnedFd, name: &OsStr) -> io::Result<bool> {
    if is_mount_point(dir, name) {
        return Ok(true);
    }
    if !look(dir, name)?.as_ref().is_some_and(is_directory) {
        return Ok(false);
    }
    let mut walk = Walk::new(Cursor::open(dir.as_fd(), std::path::Path::new(name))?)?;
    while let Some(step) = walk.step()? {
        if let WalkEvent::File(name) | WalkEvent::Left(name) = step
            && is_mount_point(walk.here().as_fd(), name)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Removes this name with everything below it.
pub(crate) fn remove(dir: impl AsFd, name: &OsStr) -> Result<()> {
    skep_files::remove_at(dir, name).map_err(|error| Errno::from_io_error(&error).unwrap_or(Errno::IO))
}

/// The parts of an archive's path. As usual in archives, a leading slash means the root.
///
/// # Errors
/// When the path leaves the root.
pub(crate) fn parts(path: &[u8]) -> std::result::Result<Vec<&OsStr>, String> {
    let parts = path.split(|byte| *byte == b'/').filter(|part| !part.is_empty() && *part != b".");
    parts.map(part).collect()
}

fn part(part: &[u8]) -> std::result::Result<&OsStr, String> {
    match part {
        b".." => Err("the path leaves the layer by '..'".to_owned()),
        part if part.contains(&0) => Err("the path has a zero byte".to_owned()),
        part => Ok(OsStr::from_bytes(part)),
    }
}

pub(crate) fn is_directory(stat: &Stat) -> bool {
    FileType::from_raw_mode(stat.st_mode) == FileType::Directory
}

/// Whether it is overlayfs's marker for a removed name: a character device with number 0.
pub(crate) fn is_whiteout(stat: &Stat) -> bool {
    FileType::from_raw_mode(stat.st_mode) == FileType::CharacterDevice && stat.st_rdev == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mounts_are_found_on_a_name_and_below_it() {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(home.path().join("a/b")).unwrap();
        std::os::unix::fs::symlink("/proc", home.path().join("a/link")).unwrap();
        let has = |dir: &std::path::Path, name: &str| {
            has_mounts(&File::open(dir).unwrap().into(), name.as_ref()).unwrap()
        };
        assert!(!has(home.path(), "a"));
        assert!(has("/".as_ref(), "proc"));
        assert!(has("/dev".as_ref(), "."), "/dev/pts is below it");
    }
}
