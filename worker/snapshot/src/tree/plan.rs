//! Matches the listing of a source with that of its copy. Does no I/O.

use std::collections::{BTreeSet, HashMap};

use serde::{Deserialize, Serialize};

use super::{Listing, Node};
use crate::room::SpaceNeeded;

/// What a directory or a file with little content takes on a disk.
const INODE_BYTES: u64 = 4 << 10;

/// How an old copy becomes a new one.
#[derive(Debug)]
pub(crate) struct UpdatePlan {
    /// For each new node, the old one whose inode it takes over.
    pub(crate) bases: Vec<Option<usize>>,
    /// The regular files whose content may differ, in ascending order.
    pub(crate) stale: Vec<usize>,
    /// What changes anyway. Whoever finds that content differs adds its node.
    pub(crate) changes: Changes,
}

/// The parts of a new listing that the copy does not have yet.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Changes {
    /// Nodes that are new, or have new content, attributes or names.
    pub(crate) nodes: BTreeSet<usize>,
    /// Directories that are new, or have other entries or attributes.
    pub(crate) directories: BTreeSet<usize>,
}

impl UpdatePlan {
    /// `lost` are old nodes that cannot be used. New nodes that are known to be unchanged become settled.
    pub(crate) fn new(old: &Listing, lost: &BTreeSet<usize>, new: &mut Listing) -> Self {
        let twins = twins(old, new);
        let bases = bases(old, lost, new, &twins);
        let mut changes =
            Changes { directories: changed_directories(old, new, &twins), ..Changes::default() };
        for (place, node) in new.names() {
            let there = twins[place.directory].and_then(|twin| old.directories[twin].node_named(place.name));
            if there.is_none() || there != bases[node] {
                changes.nodes.insert(node);
                changes.directories.insert(place.directory);
            }
        }
        let mut stale = Vec::new();
        for (index, node) in new.nodes.iter_mut().enumerate() {
            let base = bases[index].map(|base| &old.nodes[base]).filter(|base| base.kind == node.kind);
            if base.is_none_or(|base| base.attributes != node.attributes) {
                changes.nodes.insert(index);
            }
            if base.is_some_and(|base| base.settled && base.stamp == node.stamp) {
                node.settled = true;
            } else if node.size().is_some() {
                stale.push(index);
            }
        }
        Self { bases, stale, changes }
    }

    /// By how much the copy grows at least. What it no longer needs is removed last, and does not count.
    pub(crate) fn need(&self, old: &Listing, new: &Listing) -> SpaceNeeded {
        let directories = new.directories.len().saturating_sub(old.directories.len()) as u64;
        let inodes = self.bases.iter().filter(|base| base.is_none()).count() as u64 + directories;
        let growth = self.stale.iter().map(|node| {
            let before = self.bases[*node].map_or(0, |base| data_bytes(&old.nodes[base]));
            data_bytes(&new.nodes[*node]).saturating_sub(before)
        });
        SpaceNeeded { bytes: growth.fold(directories * INODE_BYTES, u64::saturating_add), inodes }
    }
}

/// Without holes, and without what a file system has allocated beyond the end.
fn data_bytes(node: &Node) -> u64 {
    node.allocated_bytes.min(node.size().unwrap_or_default().next_multiple_of(INODE_BYTES))
}

/// For each new directory, the old one with the same path.
fn twins(old: &Listing, new: &Listing) -> Vec<Option<usize>> {
    let by_name: HashMap<_, usize> =
        old.directories.iter().enumerate().map(|(index, one)| ((one.parent, &one.name), index)).collect();
    let mut twins: Vec<Option<usize>> = Vec::with_capacity(new.directories.len());
    for directory in &new.directories {
        let parent = directory.parent.map_or(Some(None), |parent| twins[parent].map(Some));
        twins.push(parent.and_then(|parent| by_name.get(&(parent, &directory.name)).copied()));
    }
    twins
}

/// Prefers the copy of the same inode, so that a renamed file is not copied again. Otherwise takes what has the same path.
fn bases(
    old: &Listing,
    lost: &BTreeSet<usize>,
    new: &Listing,
    twins: &[Option<usize>],
) -> Vec<Option<usize>> {
    let mut bases = vec![None; new.nodes.len()];
    let mut taken: Vec<bool> = (0..old.nodes.len()).map(|node| lost.contains(&node)).collect();
    let mut offer = |node: usize, base: Option<usize>| {
        let Some(base) = base.filter(|base| !taken[*base] && bases[node].is_none()) else { return };
        let (before, after) = (&old.nodes[base], &new.nodes[node]);
        if before.kind == after.kind || before.size().and(after.size()).is_some() {
            (bases[node], taken[base]) = (Some(base), true);
        }
    };
    let by_file: HashMap<_, usize> =
        old.nodes.iter().enumerate().map(|(index, node)| (node.stamp.file(), index)).collect();
    for (index, node) in new.nodes.iter().enumerate() {
        offer(index, by_file.get(&node.stamp.file()).copied());
    }
    for (place, node) in new.names() {
        offer(node, twins[place.directory].and_then(|twin| old.directories[twin].node_named(place.name)));
    }
    bases
}

/// The directories with other attributes, other subdirectories or another number of files.
fn changed_directories(old: &Listing, new: &Listing, twins: &[Option<usize>]) -> BTreeSet<usize> {
    let (mut changed, mut successors) = (BTreeSet::new(), vec![None; old.directories.len()]);
    for (index, directory) in new.directories.iter().enumerate() {
        let Some(twin) = twins[index] else {
            changed.extend(directory.parent.into_iter().chain([index]));
            continue;
        };
        successors[twin] = Some(index);
        let twin = &old.directories[twin];
        if twin.attributes != directory.attributes || twin.files.len() != directory.files.len() {
            changed.insert(index);
        }
    }
    let removed = old.directories.iter().zip(&successors).filter(|(_, successor)| successor.is_none());
    changed.extend(removed.filter_map(|(directory, _)| successors[directory.parent?]));
    changed
}
