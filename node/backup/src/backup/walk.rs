//! Turns a directory into trees, without recursion and without following a link.
//!
//! restic's trees list files and directories together, sorted by name. `skep_files::Walk` has no such order.

use std::collections::BTreeMap;
use std::ffi::{CStr, CString};
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;

use rustix::fs::{AtFlags, FileType, Mode, OFlags, fstat, open, openat, readlinkat, statat};
use skep_files::{Cursor, sorted_names};

use super::chunker::{Chunk, Chunker, seed};
use super::describe;
use super::parent::Parent;
use super::saver::Saver;
use crate::format::{BlobKind, Id, Node, NodeKind, TREES_MAX, TreeWriter};
use crate::repository::{Files, Index, Trees};
use crate::walk_path::WalkPath;
use crate::{Error, Progress, Result};

/// A shorter file is read again for each of its hard links, which costs no memory.
const REMEMBERED_MIN: u64 = 1 << 20;
/// An id takes 67 bytes in a tree, and the rest of the file's entry needs some room too.
pub(super) const FILE_BLOBS_MAX: usize = (TREES_MAX - 1024) / 67;

pub(super) struct WalkResult {
    pub(super) tree: Id,
    pub(super) files: u64,
    pub(super) bytes: u64,
}

pub(super) struct Walker<'a> {
    index: &'a Index,
    progress: &'a Progress,
    saver: Saver<'a>,
    trees: Trees<'a>,
    chunker: Chunker,
    cursor: Cursor,
    trail: WalkPath,
    /// The content of long files with hard links, by device and inode.
    linked: BTreeMap<(u64, u64), Vec<Id>>,
    files: u64,
    bytes: u64,
}

/// A directory that is being read.
struct OpenDirectory {
    node: Node,
    /// The next one last.
    waiting: Vec<CString>,
    parent: Parent,
    tree: TreeWriter,
    /// The most that the trees on any path below it take.
    below_bytes: usize,
}

impl<'a> Walker<'a> {
    pub(super) fn new(files: Files<'a>, index: &'a Index, saver: Saver<'a>, cursor: Cursor) -> Self {
        Self {
            index,
            progress: files.progress,
            saver,
            trees: Trees::new(files, index),
            chunker: Chunker::new(seed(files.cipher)),
            cursor,
            trail: WalkPath::default(),
            linked: BTreeMap::new(),
            files: 0,
            bytes: 0,
        }
    }

    /// The result is a tree with one entry: the cursor's directory, under this name.
    pub(super) fn run(mut self, name: CString, parent: Option<Id>) -> Result<WalkResult> {
        let before = Parent::read(&mut self.trees, parent)?.take(&name);
        let (mut level, mut above) = (self.begin(name, before)?, Vec::new());
        let top = loop {
            self.progress.check()?;
            if let Some(name) = level.waiting.pop() {
                if let Some(inner) = self.visit(name, &mut level)? {
                    above.push(std::mem::replace(&mut level, inner));
                }
                continue;
            }
            let (node, path_bytes) = self.end(level)?;
            let Some(outer) = above.pop() else { break node };
            level = outer;
            self.cursor.leave().map_err(|error| self.failure(&node.name, error))?;
            level.below_bytes = level.below_bytes.max(path_bytes);
            level.tree.add(&node)?;
        };
        let mut root = TreeWriter::new();
        root.add(&top)?;
        let tree = self.saver.save(BlobKind::Tree, root.finish().into())?;
        self.saver.flush()?;
        Ok(WalkResult { tree, files: self.files, bytes: self.bytes })
    }

    /// Starts with the directory that the cursor has just entered.
    fn begin(&mut self, name: CString, before: Option<Node>) -> Result<OpenDirectory> {
        let read = || -> io::Result<_> {
            let mut node = describe::node(name.clone(), &fstat(&self.cursor)?);
            node.extended_attributes = describe::attributes_of_open(&self.cursor)?;
            Ok((node, sorted_names(&self.cursor)?))
        };
        let (node, mut waiting) = read().map_err(|error| self.failure(&name, error))?;
        waiting.reverse();
        self.trail.enter(&name);
        let parent = Parent::read(&mut self.trees, before.and_then(|before| before.subtree))?;
        Ok(OpenDirectory { node, waiting, parent, tree: TreeWriter::new(), below_bytes: 0 })
    }

    /// Returns the directory's node, and the most that the trees on a path from it take.
    fn end(&mut self, level: OpenDirectory) -> Result<(Node, usize)> {
        let (mut node, tree) = (level.node, level.tree.finish());
        let path_bytes = tree.len() + level.below_bytes;
        self.trail.leave();
        if path_bytes > TREES_MAX {
            let reason = io::Error::other("it has too many entries; about 900,000 fit into one directory");
            return Err(self.failure(&node.name, reason));
        }
        node.subtree = Some(self.saver.save(BlobKind::Tree, tree.into())?);
        Ok((node, path_bytes))
    }

    /// Adds an entry to the level, or enters it if it is a directory.
    fn visit(&mut self, name: CString, level: &mut OpenDirectory) -> Result<Option<OpenDirectory>> {
        let stat = statat(&self.cursor, &name, AtFlags::SYMLINK_NOFOLLOW)
            .map_err(|error| self.failure(&name, error))?;
        let before = level.parent.take(&name);
        let mut node = describe::node(name, &stat);
        match node.kind {
            NodeKind::Irregular => return Ok(None),
            NodeKind::Dir => {
                self.cursor.enter(&node.name).map_err(|error| self.failure(&node.name, error))?;
                return self.begin(node.name, before).map(Some);
            }
            NodeKind::File => match before.filter(|before| self.is_unchanged(before, &node)) {
                Some(before) => {
                    (node.content, node.extended_attributes) = (before.content, before.extended_attributes);
                    self.progress.advance(node.size);
                }
                None => self.read_file(&mut node)?,
            },
            _ => self.read_special(&mut node).map_err(|error| self.failure(&node.name, error))?,
        }
        self.files += 1;
        self.bytes = self.bytes.saturating_add(node.size);
        level.tree.add(&node).map(|()| None)
    }

    fn is_unchanged(&self, before: &Node, now: &Node) -> bool {
        let signs = |node: &Node| (node.kind, node.inode, node.size, node.mtime, node.ctime);
        signs(before) == signs(now)
            && before.content.is_some()
            && before.blobs().iter().all(|id| self.index.has(BlobKind::Data, *id))
    }

    fn read_file(&mut self, node: &mut Node) -> Result<()> {
        let trail = &self.trail;
        let failure = |error| Error::local("back up", trail.to(&node.name), error);
        let file = open_regular(&self.cursor, &node.name).map_err(failure)?;
        node.extended_attributes = describe::attributes_of_open(&file).map_err(failure)?;
        let link = (node.links > 1 && node.size >= REMEMBERED_MIN).then_some((node.device_id, node.inode));
        if let Some(content) = link.and_then(|link| self.linked.get(&link)) {
            node.content = Some(content.clone());
            self.progress.advance(node.size);
            return Ok(());
        }
        let (mut chunks, mut content) = (self.chunker.cut(&file, node.size), Vec::new());
        while let Some(chunk) = chunks.next().map_err(failure)? {
            self.progress.check()?;
            let (id, bytes) = match chunk {
                Chunk::Data(bytes) => (self.saver.save(BlobKind::Data, bytes.into())?, bytes.len() as u64),
                Chunk::Hole(hole) => (self.saver.save_hole(hole)?, hole.bytes()),
            };
            content.push(id);
            self.progress.advance(bytes);
            if content.len() > FILE_BLOBS_MAX {
                return Err(failure(io::ErrorKind::FileTooLarge.into()));
            }
        }
        let after = describe::node(CString::default(), &fstat(&file).map_err(|error| failure(error.into()))?);
        if (after.kind, after.inode, after.size, after.mtime)
            != (node.kind, node.inode, node.size, node.mtime)
        {
            return Err(failure(changed()));
        }
        self.linked.extend(link.map(|link| (link, content.clone())));
        node.content = Some(content);
        Ok(())
    }

    fn read_special(&self, node: &mut Node) -> io::Result<()> {
        if node.kind == NodeKind::Symlink {
            let target = readlinkat(&self.cursor, &node.name, Vec::new())?;
            node.set_link_target(target.as_bytes());
        }
        node.extended_attributes = describe::attributes_at(&self.cursor, &node.name)?;
        Ok(())
    }

    fn failure(&self, name: &CStr, error: impl Into<io::Error>) -> Error {
        Error::local("back up", self.trail.to(name), error)
    }
}

/// A container may have put a device or a fifo in the file's place, and to open one has effects. `O_PATH` does not open it.
fn open_regular(directory: &Cursor, name: &CStr) -> io::Result<File> {
    let found = openat(directory, name, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
    if FileType::from_raw_mode(fstat(&found)?.st_mode) != FileType::RegularFile {
        return Err(changed());
    }
    let flags = OFlags::RDONLY | OFlags::NOATIME | OFlags::CLOEXEC;
    Ok(open(format!("/proc/self/fd/{}", found.as_raw_fd()), flags, Mode::empty())?.into())
}

fn changed() -> io::Error {
    io::Error::other("it changed while it was read")
}

#[cfg(test)]
mod tests {
    use rustix::fs::{CWD, mknodat, symlinkat};

    use super::*;

    #[test]
    fn nothing_but_a_regular_file_is_opened() {
        let home = tempfile::tempdir().unwrap();
        let directory = Cursor::open(CWD, home.path()).unwrap();
        mknodat(&directory, c"file", FileType::RegularFile, Mode::RUSR, 0).unwrap();
        mknodat(&directory, c"fifo", FileType::Fifo, Mode::RUSR, 0).unwrap();
        symlinkat(c"file", &directory, c"link").unwrap();
        let opened = [c"file", c"fifo", c"link"].map(|name| open_regular(&directory, name).is_ok());
        assert_eq!(opened, [true, false, false]);
    }
}
