//! Paths inside a directory that stands for a whole file system.

use std::ffi::OsString;
use std::fs;
use std::path::{Component, Path, PathBuf};

use crate::BuildError;

/// The most bytes of a path, as the kernel has it.
const MAX_PATH: usize = 4096;
/// The most links that one path may lead through.
const MAX_LINKS: usize = 100;

/// Follows the links of a path as if `root` was `/`, so that nothing leads out of it. The result is relative to `root`
/// and may not exist.
pub(crate) fn resolve(root: &Path, path: &Path) -> Result<PathBuf, BuildError> {
    check_length(path)?;
    let mut found = PathBuf::new();
    let mut open = names(path);
    let mut links = 0;
    while let Some(name) = open.pop() {
        match name.to_str() {
            Some("/") => found.clear(),
            Some(".") => {}
            Some("..") => drop(found.pop()),
            _ => {
                found.push(name);
                check_length(&found)?;
                let Ok(target) = fs::read_link(root.join(&found)) else { continue };
                links += 1;
                if links > MAX_LINKS {
                    let message = format!("{} leads through too many links", path.display());
                    return Err(BuildError::Refused(message));
                }
                found.pop();
                open.extend(names(&target));
            }
        }
    }
    Ok(found)
}

/// Refuses paths that the kernel would refuse too.
pub(crate) fn check_length(path: &Path) -> Result<(), BuildError> {
    if path.as_os_str().len() <= MAX_PATH {
        return Ok(());
    }
    Err(BuildError::Refused(format!("a path has more than {MAX_PATH} bytes")))
}

/// The names of a path, the last one first.
fn names(path: &Path) -> Vec<OsString> {
    path.components().rev().map(|part: Component<'_>| part.as_os_str().to_owned()).collect()
}
