//! Everything about a group of trees except the content of its files.

use std::collections::{BTreeMap, HashSet};
use std::ffi::{CStr, CString};
use std::path::{Path, PathBuf};

use rustix::fs::FileType;
use serde::{Deserialize, Serialize};

use super::Attributes;
use super::stamp::Stamp;

/// The longest file that a listing may name. Offsets below it cannot overflow.
const SIZE_MAX: u64 = 1 << 62;
/// How many parts of a path a message shows.
const SHOWN_MAX: usize = 12;

/// Flat lists that refer to each other by index, so that nothing recurses.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Listing {
    /// In the order of a depth-first walk, tree after tree.
    pub(crate) directories: Vec<Directory>,
    pub(crate) nodes: Vec<Node>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Directory {
    /// None for the root of a tree, whose name is that of the tree.
    pub(crate) parent: Option<usize>,
    pub(crate) depth: usize,
    pub(crate) name: CString,
    pub(crate) attributes: Attributes,
    /// Everything but subdirectories, with its node; sorted by name.
    pub(crate) files: Vec<(CString, usize)>,
}

/// An inode that is not a directory. It has one name or more.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Node {
    pub(crate) kind: NodeKind,
    pub(crate) attributes: Attributes,
    /// What it takes on the source's disk.
    pub(crate) allocated_bytes: u64,
    pub(crate) stamp: Stamp,
    /// Whether the copy has the source's content for as long as the stamp stays the same.
    pub(crate) settled: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum NodeKind {
    File { size: u64 },
    Symlink(CString),
    Fifo,
    Socket,
    CharacterDevice(u64),
    BlockDevice(u64),
}

/// One name of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place<'a> {
    pub(crate) directory: usize,
    pub(crate) name: &'a CStr,
}

impl NodeKind {
    pub(crate) fn file_type(&self) -> FileType {
        match self {
            Self::File { .. } => FileType::RegularFile,
            Self::Symlink(_) => FileType::Symlink,
            Self::Fifo => FileType::Fifo,
            Self::Socket => FileType::Socket,
            Self::CharacterDevice(_) => FileType::CharacterDevice,
            Self::BlockDevice(_) => FileType::BlockDevice,
        }
    }
}

impl Node {
    /// The size of a regular file; none for other kinds.
    pub(crate) fn size(&self) -> Option<u64> {
        match self.kind {
            NodeKind::File { size } => Some(size),
            _ => None,
        }
    }
}

impl Directory {
    pub(crate) fn node_named(&self, name: &CStr) -> Option<usize> {
        let found = self.files.binary_search_by_key(&name, |(name, _)| name.as_c_str());
        found.ok().map(|at| self.files[at].1)
    }
}

impl Listing {
    /// The names of the trees.
    pub(crate) fn trees(&self) -> impl Iterator<Item = &str> {
        self.directories.iter().filter(|one| one.parent.is_none()).filter_map(|root| root.name.to_str().ok())
    }

    /// The roots of a copy that has its trees side by side in a directory.
    pub(crate) fn roots_in(&self, directory: &Path) -> Roots {
        self.trees().map(|name| (name.to_owned(), directory.join(name))).collect()
    }

    /// Every name with its node, in the order of a walk.
    pub(crate) fn names(&self) -> impl DoubleEndedIterator<Item = (Place<'_>, usize)> {
        self.directories.iter().enumerate().flat_map(|(directory, one)| {
            one.files.iter().map(move |(name, node)| (Place { directory, name }, *node))
        })
    }

    /// The first name of each node.
    pub(crate) fn places(&self) -> Vec<Place<'_>> {
        let mut places = vec![Place { directory: 0, name: c"" }; self.nodes.len()];
        self.names().rev().for_each(|(place, node)| places[node] = place);
        places
    }

    /// The size of all files, holes included.
    pub(crate) fn size_bytes(&self) -> u64 {
        self.nodes.iter().filter_map(Node::size).fold(0, u64::saturating_add)
    }

    /// A path for messages.
    pub(crate) fn show(&self, place: Place<'_>) -> String {
        let above = std::iter::successors(Some(place.directory), |at| self.directories[*at].parent);
        let names = above.map(|at| self.directories[at].name.as_c_str());
        let names = std::iter::once(place.name).filter(|name| !name.is_empty()).chain(names).take(SHOWN_MAX);
        let mut parts: Vec<String> =
            names.map(|name| name.to_string_lossy().escape_debug().collect()).collect();
        if self.directories[place.directory].depth + 2 > SHOWN_MAX {
            parts.push("...".into());
        }
        parts.reverse();
        parts.join("/")
    }

    pub(crate) fn show_directory(&self, directory: usize) -> String {
        self.show(Place { directory, name: c"" })
    }

    /// Checks a listing from another node. One that passes has valid indexes, and names nothing outside its trees.
    pub(crate) fn check(&self) -> Result<(), &'static str> {
        let (mut path, mut seen) = (Vec::new(), HashSet::new());
        let mut named = vec![false; self.nodes.len()];
        for (index, directory) in self.directories.iter().enumerate() {
            path.truncate(directory.depth);
            if path.len() != directory.depth || path.last().copied() != directory.parent {
                return Err("its directories are out of order");
            }
            path.push(index);
            let as_file =
                directory.parent.and_then(|parent| self.directories[parent].node_named(&directory.name));
            let ascending = directory.files.is_sorted_by(|one, next| one.0 < next.0);
            if as_file.is_some() || !ascending || !seen.insert((directory.parent, &directory.name)) {
                return Err("a directory has a name twice");
            }
            let tree_is_text = directory.parent.is_some() || directory.name.to_str().is_ok();
            if !is_name(&directory.name)
                || !tree_is_text
                || !directory.files.iter().all(|(name, _)| is_name(name))
            {
                return Err("it has a name that no file can have");
            }
            for (_, node) in &directory.files {
                *named.get_mut(*node).ok_or("a name has no file")? = true;
            }
        }
        let of_nodes = self.nodes.iter().map(|node| &node.attributes);
        if !self.directories.iter().map(|one| &one.attributes).chain(of_nodes).all(Attributes::is_valid) {
            return Err("an owner, mode or time is out of range");
        }
        if named.contains(&false) || self.nodes.iter().any(|node| node.size() > Some(SIZE_MAX)) {
            return Err("a file has no name, or is too long");
        }
        Ok(())
    }
}

fn is_name(name: &CStr) -> bool {
    let bytes = name.to_bytes();
    (1..=255).contains(&bytes.len()) && !bytes.contains(&b'/') && bytes != b"." && bytes != b".."
}

/// The trees of a group: their names and their directories.
pub type Roots = BTreeMap<String, PathBuf>;
