//! A directory in which each node that changes has a name during a pass: its index.
//!
//! New files are written there, and the others are hard links to the copy's files. Filling it changes no content or name
//! of the copy. From then on, no step depends on where a file was, so each step can be repeated after a crash.

use std::ffi::CString;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;

use rustix::fs::{AtFlags, CWD, Mode, OFlags, linkat, mknodat, openat, symlinkat};
use skep_files::Cursor;

use super::{Changes, Flush, Listing, Navigator, NodeKind, UpdatePlan};
use crate::error::ActionContext;
use crate::{Result, record};

#[derive(Debug)]
pub(crate) struct Pool(Cursor);

impl Pool {
    /// Opens it, and creates it if needed.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        record::create_directory(path)?;
        Cursor::open(CWD, path).map(Self).doing(|| format!("open {}", path.display()))
    }

    /// The name of a node in the pool.
    pub(super) fn name(node: usize) -> CString {
        CString::new(node.to_string()).unwrap_or_default()
    }

    /// Opens a regular file, and creates it if needed.
    pub(crate) fn create(&self, node: usize) -> io::Result<File> {
        self.open_with(node, OFlags::CREATE)
    }

    pub(crate) fn file(&self, node: usize) -> io::Result<File> {
        self.open_with(node, OFlags::empty())
    }

    fn open_with(&self, node: usize, flags: OFlags) -> io::Result<File> {
        let flags = flags | OFlags::RDWR | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        Ok(openat(&self.0, Self::name(node), flags, Mode::RUSR | Mode::WUSR)?.into())
    }

    /// Adds the nodes that change and are not in it yet. The old copy is in `trees`.
    pub(crate) fn fill(&self, trees: &Path, old: &Listing, new: &Listing, plan: &UpdatePlan) -> Result<()> {
        let mut linked = Vec::new();
        for index in plan.changes.nodes.iter().copied() {
            let (name, kind) = (Self::name(index), &new.nodes[index].kind);
            let special = |device| Ok(mknodat(&self.0, &name, kind.file_type(), Mode::empty(), device)?);
            let made = match (plan.bases[index], kind) {
                (Some(base), _) => {
                    linked.push((base, name));
                    continue;
                }
                (None, NodeKind::File { .. }) => self.create(index).map(drop),
                (None, NodeKind::Symlink(target)) => {
                    symlinkat(target, &self.0, &name).map_err(io::Error::from)
                }
                (None, NodeKind::Fifo | NodeKind::Socket) => special(0),
                (None, NodeKind::CharacterDevice(device) | NodeKind::BlockDevice(device)) => special(*device),
            };
            made.doing(|| format!("create the copy of {}", new.show(new.places()[index])))?;
        }
        // In the order of the old listing, the way from each to the next is short.
        linked.sort_unstable();
        let (mut navigator, places) = (Navigator::new(old.roots_in(trees)), old.places());
        for (base, name) in linked {
            let place = places[base];
            let from = navigator.go(&old.directories, place.directory);
            let linked = from.and_then(|from| Ok(linkat(from, place.name, &self.0, name, AtFlags::empty())?));
            linked.doing(|| format!("link the copy of {}", old.show(place)))?;
        }
        Ok(())
    }

    /// Gives the nodes their sizes and attributes, once their content is written.
    pub(super) fn complete(&self, listing: &Listing, changes: &Changes, flush: &mut Flush) -> Result<()> {
        for index in changes.nodes.iter().copied() {
            let node = &listing.nodes[index];
            let mut complete = || {
                if let Some(size) = node.size() {
                    let file = self.file(index)?;
                    if file.metadata()?.len() != size {
                        file.set_len(size)?;
                    }
                    flush.add(file);
                } else {
                    flush.add_everything();
                }
                node.attributes.apply(&self.0, &Self::name(index), matches!(node.kind, NodeKind::Symlink(_)))
            };
            complete().doing(|| {
                format!("set the attributes of the copy of {}", listing.show(listing.places()[index]))
            })?;
        }
        Ok(())
    }
}

impl AsFd for Pool {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}
