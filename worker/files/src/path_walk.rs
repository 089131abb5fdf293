//! Visits a trusted tree by its paths, in a fixed order.

use std::path::{Path, PathBuf};
use std::{fs, io};

/// A walk that gives its top first, and each directory before its contents, which are sorted by name. It goes only into
/// the directories that the caller enters, and keeps none open.
///
/// Whoever can write to the tree can put a link into a path. Where that would do harm, use [`crate::Walk`].
#[derive(Debug)]
pub struct PathWalk {
    /// The next one last.
    waiting: Vec<PathEntry>,
}

/// A file or directory that a [`PathWalk`] has come to.
#[derive(Debug)]
pub struct PathEntry {
    pub path: PathBuf,
    /// The same path with the top's name in place of the top, as in an archive or a copy.
    pub name: PathBuf,
}

impl PathWalk {
    pub fn new(top: &Path, name: impl Into<PathBuf>) -> Self {
        Self { waiting: vec![PathEntry { path: top.to_owned(), name: name.into() }] }
    }

    /// The next entry; none at the end.
    pub fn step(&mut self) -> Option<PathEntry> {
        self.waiting.pop()
    }

    /// Makes the contents of a directory the next entries.
    ///
    /// # Errors
    /// If it cannot be read. The walk can go on without its contents.
    pub fn enter(&mut self, directory: &PathEntry) -> io::Result<()> {
        let mut children = Vec::new();
        for child in fs::read_dir(&directory.path)? {
            children.push(child?.file_name());
        }
        children.sort_unstable();
        for child in children.iter().rev() {
            self.waiting
                .push(PathEntry { path: directory.path.join(child), name: directory.name.join(child) });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entered_directories_are_followed_by_their_sorted_contents() {
        let top = tempfile::tempdir().unwrap();
        for path in ["skipped/x", "a.b", "a/z", "a/y"] {
            fs::create_dir_all(top.path().join(path)).unwrap();
        }
        let mut walk = PathWalk::new(top.path(), "top");
        let mut seen = Vec::new();
        while let Some(entry) = walk.step() {
            if !entry.name.ends_with("skipped") {
                walk.enter(&entry).unwrap();
            }
            seen.push(entry.name.display().to_string());
        }
        assert_eq!(seen, ["top", "top/a", "top/a/y", "top/a/z", "top/a.b", "top/skipped"]);
    }
}
