//! Follows snapshots down to their blobs, to learn which blobs are used and which snapshots are whole.

use std::collections::BTreeSet;

use super::{Files, Index, StoredSnapshot, Trees};
use crate::Result;
use crate::error::unless_damaged;
use crate::format::{BlobKind, Id, NodeKind};

#[derive(Clone, Copy, PartialEq, Eq)]
enum BlobStatus {
    Unused,
    Whole,
    /// A tree with something missing at or below it.
    Broken,
}

pub(crate) struct Survey<'a> {
    index: &'a Index,
    trees: Trees<'a>,
    /// The positions of the entries that are known to be unreadable.
    lost: &'a BTreeSet<usize>,
    /// For each entry. Only the first copy of a blob is marked. Each tree is read once, however many snapshots have it.
    marks: Vec<BlobStatus>,
}

/// A tree whose subtrees are being visited.
struct OpenTree {
    position: usize,
    waiting: Vec<usize>,
    is_whole: bool,
}

impl<'a> Survey<'a> {
    pub(crate) fn new(files: Files<'a>, index: &'a Index, lost: &'a BTreeSet<usize>) -> Self {
        Self {
            index,
            trees: Trees::new(files, index),
            lost,
            marks: vec![BlobStatus::Unused; index.entries.len()],
        }
    }

    /// Visits the snapshots, and returns the labels of those that are not whole.
    pub(crate) fn broken(&mut self, snapshots: &[StoredSnapshot]) -> Result<Vec<String>> {
        let mut broken = Vec::new();
        for snapshot in snapshots {
            if !self.is_whole(snapshot.record.tree)? {
                broken.push(snapshot.label());
            }
        }
        Ok(broken)
    }

    /// The position of the first copy of each blob that a visited snapshot has.
    pub(crate) fn used(&self) -> impl Iterator<Item = usize> {
        (0..self.marks.len()).filter(|at| self.marks[*at] != BlobStatus::Unused)
    }

    fn is_whole(&mut self, root: Id) -> Result<bool> {
        let Some(root) = self.find(BlobKind::Tree, root) else { return Ok(false) };
        let mut path = Vec::new();
        if self.marks[root] == BlobStatus::Unused {
            path.push(self.visit(root)?);
        }
        while let Some(visit) = path.last_mut() {
            match visit.waiting.last().copied() {
                Some(next) if self.marks[next] == BlobStatus::Unused => path.push(self.visit(next)?),
                Some(next) => {
                    visit.is_whole &= self.marks[next] == BlobStatus::Whole;
                    visit.waiting.pop();
                }
                None => {
                    self.marks[visit.position] =
                        if visit.is_whole { BlobStatus::Whole } else { BlobStatus::Broken };
                    path.pop();
                }
            }
        }
        Ok(self.marks[root] == BlobStatus::Whole)
    }

    fn visit(&mut self, position: usize) -> Result<OpenTree> {
        let mut visit = OpenTree { position, waiting: Vec::new(), is_whole: true };
        if unless_damaged(self.read(&mut visit))?.is_none() {
            visit.is_whole = false;
        }
        visit.waiting.sort_unstable_by_key(|at| std::cmp::Reverse(self.index.entries[*at].place()));
        visit.waiting.dedup();
        visit.waiting.shrink_to_fit();
        Ok(visit)
    }

    fn read(&mut self, visit: &mut OpenTree) -> Result<()> {
        let mut tree = self.trees.read(self.index.entries[visit.position].blob.id)?;
        while let Some(node) = tree.next()? {
            let mut size = 0;
            for id in node.blobs() {
                let Some(at) = self.find(BlobKind::Data, *id) else {
                    visit.is_whole = false;
                    continue;
                };
                self.marks[at] = BlobStatus::Whole;
                size += self.index.entries[at].blob.plain_bytes() as u64;
            }
            match (node.kind, node.subtree.and_then(|id| self.find(BlobKind::Tree, id))) {
                (NodeKind::File, _) => visit.is_whole &= size == node.size,
                (NodeKind::Dir, Some(at)) => visit.waiting.push(at),
                (NodeKind::Dir, None) => visit.is_whole = false,
                _ => {}
            }
        }
        Ok(())
    }

    /// The position of the first copy, unless all are lost.
    fn find(&self, kind: BlobKind, id: Id) -> Option<usize> {
        let copies = self.index.find(kind, id);
        copies.clone().any(|at| !self.lost.contains(&at)).then_some(copies.start)
    }
}
