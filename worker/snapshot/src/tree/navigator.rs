//! Opens the directories of a listing.

use std::io;

use rustix::fs::CWD;
use rustix::io::Errno;
use skep_files::Cursor;

use super::Directory;
use super::listing::Roots;

/// Moves from directory to directory on the shortest way, so that visits in the order of the listing take linear time.
#[derive(Debug)]
pub(crate) struct Navigator {
    roots: Roots,
    at: Option<(usize, Cursor)>,
}

impl Navigator {
    pub(crate) fn new(roots: Roots) -> Self {
        Self { roots, at: None }
    }

    pub(crate) fn go(&mut self, directories: &[Directory], to: usize) -> io::Result<&Cursor> {
        let (mut down, mut above) = (Vec::new(), Some(to));
        while let Some(target) = above {
            match &mut self.at {
                Some((at, _)) if *at == target => break,
                Some((at, cursor)) if directories[*at].depth >= directories[target].depth => {
                    match directories[*at].parent {
                        Some(parent) if cursor.leave().is_ok() => *at = parent,
                        // Another tree, or the directory was moved: start again at the root.
                        _ => self.at = None,
                    }
                }
                _ => {
                    down.push(target);
                    above = directories[target].parent;
                }
            }
        }
        for next in down.into_iter().rev() {
            let name = &directories[next].name;
            if let Some((at, cursor)) = &mut self.at {
                cursor.enter(name)?;
                *at = next;
            } else {
                let root = name.to_str().ok().and_then(|name| self.roots.get(name)).ok_or(Errno::NOENT)?;
                self.at = Some((next, Cursor::open(CWD, root)?));
            }
        }
        Ok(&self.at.as_ref().ok_or(Errno::NOENT)?.1)
    }
}

/// Whether an error says that a file was removed, or replaced by one of another type.
pub(super) fn is_gone(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::NOENT | Errno::NOTDIR | Errno::LOOP))
}
