//! Creates the entries of a tree and of all below it, without recursion.

use std::ffi::CStr;
use std::io;
use std::os::fd::AsFd;

use rustix::fs::{FileType, Mode, OFlags, mkdirat, mknodat, openat, symlinkat};
use skep_files::Cursor;

use super::attributes::{set_at, set_on_open};
use super::content::{Filler, Output};
use super::links::Links;
use crate::format::{Id, Node, NodeKind, TREES_MAX, TreeReader};
use crate::repository::Trees;
use crate::walk_path::WalkPath;
use crate::{Error, Result};

const CREATE: OFlags = OFlags::WRONLY.union(OFlags::CREATE).union(OFlags::EXCL).union(OFlags::CLOEXEC);
/// Until an entry is whole, only its creator can use it.
const PRIVATE: Mode = Mode::RUSR.union(Mode::WUSR);

pub(super) struct Walker<'a, 'b> {
    trees: Trees<'a>,
    filler: Filler<'a>,
    links: &'a mut Links<'b>,
    cursor: Cursor,
    trail: WalkPath,
}

impl<'a, 'b> Walker<'a, 'b> {
    pub(super) fn new(
        trees: Trees<'a>,
        filler: Filler<'a>,
        links: &'a mut Links<'b>,
        cursor: Cursor,
    ) -> Self {
        Self { trees, filler, links, cursor, trail: WalkPath::default() }
    }

    /// Leaves out what is neither on the path `only` nor below it.
    pub(super) fn run(mut self, top: Id, only: &[&str]) -> Result<()> {
        let mut tree = self.trees.read(top)?;
        let mut held_bytes = tree.size_bytes();
        // For each directory that was entered: its node, and the rest of the tree that it is in.
        let mut above: Vec<(Node, TreeReader)> = Vec::new();
        loop {
            self.filler.progress.check()?;
            match tree.next()? {
                Some(node)
                    if only.get(above.len()).is_some_and(|name| name.as_bytes() != node.name.as_bytes()) => {}
                Some(node) if node.kind == NodeKind::Dir => {
                    let inner = self.enter(&node)?;
                    held_bytes += inner.size_bytes();
                    if held_bytes > TREES_MAX {
                        return Err(Error::Damaged("its directory listings are too large".into()));
                    }
                    above.push((node, std::mem::replace(&mut tree, inner)));
                }
                Some(node) => self.create(node)?,
                None => {
                    let Some((node, outer)) = above.pop() else { return self.filler.flush() };
                    held_bytes -= std::mem::replace(&mut tree, outer).size_bytes();
                    self.leave(&node).map_err(|error| self.failure(&node.name, error))?;
                }
            }
        }
    }

    fn enter(&mut self, node: &Node) -> Result<TreeReader> {
        let listing = node.subtree.ok_or_else(|| Error::Damaged("it has no listing".into()));
        let tree = listing.and_then(|id| self.trees.read(id)).map_err(|error| match error {
            Error::Damaged(reason) => {
                Error::Damaged(format!("{} cannot be restored: {reason}", self.trail.to(&node.name)))
            }
            other => other,
        })?;
        mkdirat(&self.cursor, &node.name, Mode::RWXU).map_err(|error| self.failure(&node.name, error))?;
        self.cursor.enter(&node.name).map_err(|error| self.failure(&node.name, error))?;
        self.trail.enter(&node.name);
        Ok(tree)
    }

    /// A directory gets its attributes last: they may lock us out, and its entries would inherit its ACL.
    fn leave(&mut self, node: &Node) -> io::Result<()> {
        self.trail.leave();
        let directory = self.cursor.as_fd().try_clone_to_owned()?;
        self.cursor.leave()?;
        set_on_open(directory, node)
    }

    fn create(&mut self, node: Node) -> Result<()> {
        match self.create_entry(&node).map_err(|error| self.failure(&node.name, error))? {
            Some(file) => self.filler.add(Output { file, path: self.trail.to(&node.name), node }),
            None => Ok(()),
        }
    }

    /// Returns the file, if it is a new one that needs its content.
    fn create_entry(&mut self, node: &Node) -> io::Result<Option<std::fs::File>> {
        let (here, name) = (&self.cursor, &node.name);
        if self.links.link(here, node)? {
            self.filler.progress.advance(node.size);
            return Ok(None);
        }
        let mut file = None;
        match node.kind {
            NodeKind::File => file = Some(openat(here, name, CREATE, PRIVATE)?.into()),
            NodeKind::Symlink => symlinkat(node.link_target(), here, name)?,
            NodeKind::Dev => mknodat(here, name, FileType::BlockDevice, PRIVATE, node.device)?,
            NodeKind::CharDev => mknodat(here, name, FileType::CharacterDevice, PRIVATE, node.device)?,
            NodeKind::Fifo => mknodat(here, name, FileType::Fifo, PRIVATE, 0)?,
            NodeKind::Dir | NodeKind::Irregular => return Ok(None),
        }
        self.links.note(here, node)?;
        if file.is_none() {
            set_at(here, node)?;
        }
        Ok(file)
    }

    fn failure(&self, name: &CStr, error: impl Into<io::Error>) -> Error {
        Error::local("restore", self.trail.to(name), error)
    }
}
