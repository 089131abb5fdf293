//! Finds the file that a user names.

use std::ffi::{OsStr, OsString};
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::{OsStrExt, OsStringExt};

use rustix::fs::{FileType, OFlags, Stat, fstat, readlinkat};

use crate::extract::resolve;

/// A file, a directory or anything else at a path.
#[derive(Debug)]
pub struct FoundFile {
    /// The last part of its path; `.` if the path ends with that, and `/` for the root.
    pub name: OsString,
    /// Its size in bytes.
    pub size: u64,
    /// Its type and permissions, as in stat(2).
    pub mode: u32,
    /// When it was changed: seconds since 1970, and nanoseconds.
    pub modified: (i64, i64),
    /// For a symbolic link: the path that it leads to in the end. Otherwise empty.
    pub link_target: OsString,
    pub(super) file: OwnedFd,
    pub(super) stat: Stat,
}

impl FoundFile {
    /// Whether it is a directory.
    pub fn is_directory(&self) -> bool {
        FileType::from_raw_mode(self.mode) == FileType::Directory
    }

    /// The same under another name.
    #[must_use]
    pub fn named(self, name: OsString) -> Self {
        Self { name, ..self }
    }

    /// A descriptor of `O_PATH`.
    pub fn file(&self) -> BorrowedFd<'_> {
        self.file.as_fd()
    }

    /// The parts of a path, to unpack something there.
    pub fn parts(path: &OsStr) -> Vec<OsString> {
        parts(path).into_iter().map(OsStr::to_owned).collect()
    }
}

/// Finds what is at a path. A symbolic link at its end is followed only if the path goes on with `/` or `/.`.
///
/// # Errors
/// If there is nothing.
pub fn find(root: impl AsFd, path: &OsStr) -> io::Result<FoundFile> {
    let (root, parts) = (root.as_fd(), parts(path));
    let (joined, bytes) = (parts.join(OsStr::new("/")), path.as_bytes());
    let inside = bytes == b"." || bytes.ends_with(b"/") || bytes.ends_with(b"/.");
    let flags = if inside { OFlags::DIRECTORY } else { OFlags::NOFOLLOW };
    let file = resolve(root, &joined, flags)?;
    let stat = fstat(&file)?;
    let is_link = FileType::from_raw_mode(stat.st_mode) == FileType::Symlink;
    let name = match parts.last() {
        _ if bytes == b"." || bytes.ends_with(b"/.") => OsStr::new("."),
        Some(name) => name,
        None => OsStr::new("/"),
    };
    Ok(FoundFile {
        name: name.to_owned(),
        size: u64::try_from(stat.st_size).unwrap_or_default(),
        mode: stat.st_mode,
        modified: (stat.st_mtime, stat.st_mtime_nsec.cast_signed()),
        link_target: if is_link { target(root, &parts, &joined, &file)? } else { OsString::new() },
        file,
        stat,
    })
}

/// The parts of a path without `.` and `..`, which count as in the text alone, as in Docker.
fn parts(path: &OsStr) -> Vec<&OsStr> {
    let mut parts = Vec::new();
    for part in path.as_bytes().split(|byte| *byte == b'/') {
        match part {
            b"" | b"." => {}
            b".." => drop(parts.pop()),
            part => parts.push(OsStr::from_bytes(part)),
        }
    }
    parts
}

/// The path that a link leads to, from the root. Only the first step counts if it leads nowhere.
fn target(root: BorrowedFd<'_>, parts: &[&OsStr], path: &OsStr, link: &OwnedFd) -> io::Result<OsString> {
    if let Ok(end) = resolve(root, path, OFlags::empty()) {
        let (above, whole) = (path_of(root)?, path_of(end.as_fd())?);
        let inside = whole.strip_prefix(above.strip_suffix(b"/").unwrap_or(&above));
        return Ok(OsString::from_vec(inside.filter(|path| !path.is_empty()).unwrap_or(b"/").to_vec()));
    }
    let text = readlinkat(link, "", Vec::new())?.into_bytes();
    let dir = parts.get(..parts.len().saturating_sub(1)).unwrap_or_default().join(OsStr::new("/"));
    let whole = match text.first() {
        Some(b'/') => text,
        _ => [dir.as_bytes(), b"/", &text].concat(),
    };
    let parts = self::parts(OsStr::from_bytes(&whole)).join(OsStr::new("/"));
    Ok(OsString::from_vec([b"/", parts.as_bytes()].concat()))
}

/// The kernel's path of a descriptor.
fn path_of(file: BorrowedFd<'_>) -> io::Result<Vec<u8>> {
    let name = format!("/proc/self/fd/{}", std::os::fd::AsRawFd::as_raw_fd(&file));
    Ok(rustix::fs::readlink(name, Vec::new())?.into_bytes())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_path_is_resolved_inside() {
        let home = tempfile::tempdir().unwrap();
        fs::create_dir_all(home.path().join("srv/app")).unwrap();
        fs::write(home.path().join("srv/app/file"), "four").unwrap();
        for (target, link) in [
            ("/srv/app", "app"),
            ("../../../srv/app/file", "up"),
            ("nowhere", "srv/gone"),
            ("/etc/shadow", "out"),
        ] {
            symlink(target, home.path().join(link)).unwrap();
        }
        let root = fs::File::open(home.path()).unwrap();
        let found = |path: &str| find(&root, OsStr::new(path));
        let reported = |path: &str| {
            let found = found(path).unwrap();
            let text = |text: OsString| text.into_string().unwrap();
            let is_directory = found.is_directory();
            (text(found.name), is_directory, text(found.link_target))
        };
        let is = |name: &str, directory, target: &str| (name.to_owned(), directory, target.to_owned());
        assert_eq!(reported("/"), is("/", true, ""));
        assert_eq!(reported("."), is(".", true, ""));
        assert_eq!(reported("srv/none/../app"), is("app", true, ""));
        assert_eq!(reported("/app"), is("app", false, "/srv/app"));
        assert_eq!(reported("/app/"), is("app", true, ""));
        assert_eq!(reported("/app/."), is(".", true, ""));
        assert_eq!(reported("/up"), is("up", false, "/srv/app/file"));
        assert_eq!(reported("/srv/gone"), is("gone", false, "/srv/nowhere"));
        assert_eq!(reported("/out"), is("out", false, "/etc/shadow"), "this is the path inside");
        assert_eq!(found("/app/file").unwrap().size, 4);
        for missing in ["/none", "/out/", "/srv/app/file/", "/srv/app/file/x"] {
            assert!(found(missing).is_err(), "{missing}");
        }
    }
}
