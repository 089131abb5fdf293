//! Finds the file that a user names.

use std::ffi::{OsStr, OsString};
use std::fs::{File, Metadata};
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::MetadataExt;

use rustix::fs::OFlags;

use crate::system::{path_of, read_link, resolve};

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
    pub(crate) file: File,
    pub(crate) metadata: Metadata,
}

impl FoundFile {
    /// Whether it is a directory.
    pub fn is_directory(&self) -> bool {
        self.metadata.is_dir()
    }

    /// The same under another name.
    #[must_use]
    pub fn named(self, name: OsString) -> Self {
        Self { name, ..self }
    }

    /// A descriptor, on Linux one of `O_PATH`.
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
    let file = File::from(resolve(root, &joined, flags)?);
    let metadata = file.metadata()?;
    let name = match parts.last() {
        _ if bytes == b"." || bytes.ends_with(b"/.") => OsStr::new("."),
        Some(name) => name,
        None => OsStr::new("/"),
    };
    Ok(FoundFile {
        name: name.to_owned(),
        size: metadata.len(),
        mode: metadata.mode(),
        modified: (metadata.mtime(), metadata.mtime_nsec()),
        link_target: if metadata.is_symlink() {
            target(root, &parts, &joined, &file)?
        } else {
            OsString::new()
        },
        file,
        metadata,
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
fn target(root: BorrowedFd<'_>, parts: &[&OsStr], path: &OsStr, link: &File) -> io::Result<OsString> {
    if let Ok(end) = resolve(root, path, OFlags::empty()) {
        let (above, whole) = (path_of(root)?.into_bytes(), path_of(end)?.into_bytes());
        let inside = whole.strip_prefix(above.strip_suffix(b"/").unwrap_or(&above));
        return Ok(OsString::from_vec(inside.filter(|path| !path.is_empty()).unwrap_or(b"/").to_vec()));
    }
    let text = read_link(link)?.into_bytes();
    let dir = parts.get(..parts.len().saturating_sub(1)).unwrap_or_default().join(OsStr::new("/"));
    let whole = match text.first() {
        Some(b'/') => text,
        _ => [dir.as_bytes(), b"/", &text].concat(),
    };
    let parts = self::parts(OsStr::from_bytes(&whole)).join(OsStr::new("/"));
    Ok(OsString::from_vec([b"/", parts.as_bytes()].concat()))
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
