//! Finds what the patterns of `COPY` and `ADD` mean.

use std::fs;
use std::path::{Path, PathBuf};

use skep_dockerfile::Pattern;

use crate::entry::list;
use crate::tree::Tree;
use crate::{BuildError, rooted};

/// The paths that fit a source, and whether it is a plain path, which is returned even if nothing is there.
pub(crate) fn find(tree: &Tree, source: &str) -> Result<(bool, Vec<PathBuf>), BuildError> {
    let pattern = Pattern::new(source).map_err(|error| BuildError::Refused(error.to_string()))?;
    if let Some(path) = pattern.literal() {
        return Ok((true, vec![PathBuf::from(path)]));
    }
    let (start, depth) = reach(source);
    let mut found = Vec::new();
    // `PathWalk` would cost a system call for each file. A search needs only the types, which the directory has.
    let mut open = vec![(start, 0)];
    while let Some((dir, level)) = open.pop() {
        let place = tree.root.join(rooted::resolve(&tree.root, &dir)?);
        if !place.is_dir() {
            continue;
        }
        for child in list(&place)? {
            let path = dir.join(child.file_name());
            if pattern.matches(&path.to_string_lossy()) {
                found.push(path);
            } else if level + 1 < depth && worth(tree, &path, &child) {
                open.push((path, level + 1));
            }
        }
    }
    found.sort();
    Ok((false, found))
}

/// The directory in which the search starts, and how many levels it goes down.
fn reach(source: &str) -> (PathBuf, usize) {
    let names: Vec<&str> = source.split('/').filter(|name| !matches!(*name, "" | ".")).collect();
    if names.contains(&"..") {
        return (PathBuf::new(), usize::MAX);
    }
    let plain = names.iter().take_while(|name| !name.contains(['*', '?', '[', '\\'])).count();
    let start = names.iter().take(plain).collect();
    (start, if source.contains("**") { usize::MAX } else { names.len() - plain })
}

/// Whether a search should go into this. Links are not followed, so it ends.
fn worth(tree: &Tree, path: &Path, child: &fs::DirEntry) -> bool {
    let open = tree.ignore.has_exceptions() || !tree.ignore.excludes(&path.to_string_lossy());
    open && child.file_type().is_ok_and(|kind| kind.is_dir())
}
