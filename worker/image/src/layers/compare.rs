//! Finds what a container has written, added and removed, compared with the layers of its image.

use std::ffi::{CStr, OsStr, OsString};
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::{OsStrExt, OsStringExt};

use rustix::fs::{FileType, Mode, OFlags, Stat, fgetxattr, fstat, openat};
use rustix::io::Errno;
use skep_archive::reopen;
use skep_files::sorted_names;
use skep_model::limits::DIRECTORY_DEPTH_MAX;

/// The attribute of a directory that hides what the layers below have there.
const OPAQUE: &str = "trusted.overlay.opaque";

/// How a path differs from the image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Difference {
    /// It was changed, or something in it was.
    Changed,
    /// It is new.
    Added,
    Removed,
}

/// Compares what overlayfs has written to a directory with the files of the layers below, sorted by path. `own` are paths
/// that are made in every container, to mount something there: they do not count as long as they are empty.
///
/// # Errors
/// If a directory cannot be read.
pub fn compare(
    written: impl AsFd,
    below: impl AsFd,
    own: &[&str],
) -> io::Result<Vec<(OsString, Difference)>> {
    let open =
        |dir: std::os::fd::BorrowedFd<'_>| openat(dir, ".", OFlags::PATH | OFlags::CLOEXEC, Mode::empty());
    let mut comparison = Comparison { own, found: Vec::new() };
    comparison.dir(&open(written.as_fd())?, Some(&open(below.as_fd())?), b"", 0)?;
    Ok(comparison.found.into_iter().map(|(path, kind)| (OsString::from_vec(path), kind)).collect())
}

struct Comparison<'a> {
    own: &'a [&'a str],
    found: Vec<(Vec<u8>, Difference)>,
}

impl Comparison<'_> {
    fn dir(
        &mut self,
        written: &OwnedFd,
        below: Option<&OwnedFd>,
        path: &[u8],
        depth: usize,
    ) -> io::Result<()> {
        if depth > DIRECTORY_DEPTH_MAX {
            return Err(io::Error::other(format!(
                "more than {DIRECTORY_DEPTH_MAX} directories are inside each other"
            )));
        }
        let mut all = sorted_names(readable(written)?)?;
        let own = all.len();
        if let Some(below) = below.filter(|_| hides(written)) {
            // What is below this directory is gone, unless it was made anew.
            let gone = sorted_names(readable(below)?)?;
            all.extend(gone.into_iter().filter(|name| all.binary_search(name).is_err()).collect::<Vec<_>>());
        }
        let mut sorted: Vec<(usize, &CStr)> = all.iter().map(|name| name.as_c_str()).enumerate().collect();
        sorted.sort_unstable_by_key(|(_, name)| *name);
        for (index, name) in sorted {
            let whole = [path, b"/", name.to_bytes()].concat();
            let old = below.map(|below| look(below, name)).transpose()?.flatten();
            if index >= own {
                self.found.push((whole, Difference::Removed));
            } else if let Some(new) = look(written, name)? {
                self.entry(new, old, whole, depth)?;
            }
        }
        Ok(())
    }

    fn entry(
        &mut self,
        (new, stat): (OwnedFd, Stat),
        old: Option<(OwnedFd, Stat)>,
        path: Vec<u8>,
        depth: usize,
    ) -> io::Result<()> {
        let kind = FileType::from_raw_mode(stat.st_mode);
        if kind == FileType::CharacterDevice && stat.st_rdev == 0 {
            self.found.extend(old.map(|_| (path, Difference::Removed)));
            return Ok(());
        }
        let at = self.found.len();
        let difference = if old.is_some() { Difference::Changed } else { Difference::Added };
        self.found.push((path.clone(), difference));
        let is_own = old.is_none() && self.own.iter().any(|own| OsStr::from_bytes(&path) == *own);
        let unchanged = if kind == FileType::Directory {
            let before = old.filter(|(_, old)| FileType::from_raw_mode(old.st_mode) == FileType::Directory);
            self.dir(&new, before.as_ref().map(|(old, _)| old), &path, depth + 1)?;
            // A directory is also written when something in it is read-only changed, or a new file is removed again.
            let same = |old: &Stat| {
                (old.st_mode, old.st_uid, old.st_gid) == (stat.st_mode, stat.st_uid, stat.st_gid)
            };
            self.found.len() == at + 1 && (is_own || before.is_some_and(|(_, old)| same(&old)))
        } else {
            is_own && stat.st_size == 0
        };
        if unchanged {
            self.found.truncate(at);
        }
        Ok(())
    }
}

fn look(dir: &OwnedFd, name: &CStr) -> io::Result<Option<(OwnedFd, Stat)>> {
    match openat(dir, name, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty()) {
        Ok(file) => {
            let stat = fstat(&file)?;
            Ok(Some((file, stat)))
        }
        Err(Errno::NOENT | Errno::NOTDIR) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn readable(dir: &OwnedFd) -> rustix::io::Result<OwnedFd> {
    reopen(dir, OFlags::RDONLY | OFlags::DIRECTORY)
}

fn hides(dir: &OwnedFd) -> bool {
    let mut value = [0_u8; 1];
    readable(dir).and_then(|dir| fgetxattr(&dir, OPAQUE, &mut value)).is_ok() && value == *b"y"
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::os::unix::fs::PermissionsExt;

    use rustix::fs::{CWD, XattrFlags, mknodat, setxattr};

    use super::*;

    #[test]
    fn what_was_written_is_distinguished() {
        let home = tempfile::tempdir().unwrap();
        let (written, below) = (home.path().join("written"), home.path().join("below"));
        for file in ["etc/passwd", "etc/kept", "srv/old", "srv/again", "gone/x", "same/deep/x"] {
            for root in [&written, &below] {
                fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
            }
            fs::write(below.join(file), "x").unwrap();
        }
        fs::write(written.join("etc/passwd"), "y").unwrap();
        fs::write(written.join("etc/hosts"), "").unwrap();
        fs::create_dir_all(written.join("new/deep")).unwrap();
        fs::create_dir_all(written.join("proc")).unwrap();
        fs::remove_dir(written.join("gone")).unwrap();
        let mark = |path: &str| {
            mknodat(CWD, written.join(path), FileType::CharacterDevice, Mode::empty(), 0).unwrap()
        };
        mark("gone");
        mark("etc/never-there");
        fs::write(written.join("srv/again"), "z").unwrap();
        setxattr(written.join("srv"), OPAQUE, b"y", XattrFlags::empty()).unwrap();
        let open = |path| File::open(path).unwrap();
        let reported = || {
            let found = compare(open(&written), open(&below), &["/etc/hosts", "/proc"]).unwrap();
            let word =
                |(path, kind): (OsString, Difference)| format!("{} {kind:?}", path.into_string().unwrap());
            found.into_iter().map(word).collect::<Vec<_>>()
        };
        let expected = [
            "/etc Changed",
            "/etc/passwd Changed",
            "/gone Removed",
            "/new Added",
            "/new/deep Added",
            "/srv Changed",
            "/srv/again Changed",
            "/srv/old Removed",
        ];
        assert_eq!(reported(), expected);
        fs::write(written.join("etc/hosts"), "own").unwrap();
        fs::set_permissions(written.join("same"), fs::Permissions::from_mode(0o700)).unwrap();
        let more = reported();
        assert!(
            more.contains(&"/etc/hosts Added".into()) && more.contains(&"/same Changed".into()),
            "{more:?}"
        );
    }
}
