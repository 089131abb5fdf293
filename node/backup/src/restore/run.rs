//! The steps of a restore.

use std::ffi::CString;
use std::io;
use std::path::Path;

use rustix::fs::{CWD, syncfs};
use skep_files::Cursor;

use super::attributes::set_on_open;
use super::content::{Filler, fill};
use super::links::Links;
use super::walk::Walker;
use crate::format::{Id, Node, NodeKind, SnapshotRecord};
use crate::parallel::pipeline;
use crate::repository::{Folder, Index, Lock, Snapshots, Trees, adopt_packs};
use crate::{Error, Progress, Repository, Result};

/// How many components of a snapshot's path are looked at.
const PATH_DEPTH: usize = 64;

impl Repository {
    /// Puts the content and the attributes of a snapshot's top directory into an empty directory that nobody else
    /// writes to, and syncs it. The start of an id is enough if it is unique.
    ///
    /// # Errors
    /// If anything cannot be restored. What was restored until then is left for the caller to remove.
    pub fn restore(&self, id: &str, into: &Path, progress: &Progress) -> Result<()> {
        self.restore_path(id, "", into, progress)
    }

    /// The same for one file or directory below the top, and the directories that lead to it.
    ///
    /// # Errors
    /// Also if the snapshot has no such path. Symbolic links are not followed.
    pub fn restore_path(&self, id: &str, path: &str, into: &Path, progress: &Progress) -> Result<()> {
        let only: Vec<&str> = path.split('/').filter(|name| !matches!(*name, "" | ".")).collect();
        self.while_reading(progress, || self.restore_unlocked(id, &only, into, progress))
    }

    /// Keeps prunes away, but does not wait for one.
    pub(super) fn while_reading(&self, progress: &Progress, read: impl FnOnce() -> Result<()>) -> Result<()> {
        match Lock::for_reading(self, progress) {
            // Its holder may have died with the data. Every blob is checked, so a running prune can only make this fail.
            Err(locked @ Error::Locked(_)) => match read() {
                Err(error) if error.is_damage() => {
                    Err(Error::other(format!("{error}; perhaps only because {locked}")))
                }
                other => other,
            },
            lock => lock.and_then(|_lock| read()),
        }
    }

    fn restore_unlocked(&self, id: &str, only: &[&str], into: &Path, progress: &Progress) -> Result<()> {
        let failure = |error: io::Error| Error::local("restore into", into.display(), error);
        let (top, cursor) = (open_empty(into).map_err(failure)?, Cursor::open(CWD, into).map_err(failure)?);
        let files = self.files(progress);
        let record: SnapshotRecord = files.read_json(Folder::Snapshots, Snapshots::resolve(files, id)?)?;
        progress.start(
            record
                .summary
                .as_ref()
                .filter(|_| only.is_empty())
                .map_or(0, |summary| summary.total_bytes_processed),
        );
        let mut index = Index::load(files)?;
        adopt_packs(files, &mut index)?;

        let mut trees = Trees::new(files, &index);
        let node = top_directory(&mut trees, &record)?;
        let tree = node.as_ref().and_then(|node| node.subtree).unwrap_or(record.tree);
        check_path(&mut trees, tree, only)?;
        let mut links = Links::new(&top);
        pipeline(
            |decompressor, batch| fill(files, &index, decompressor, batch),
            |submit| {
                Walker::new(trees, Filler::new(&index, submit, progress), &mut links, cursor).run(tree, only)
            },
        )?;
        links.finish().map_err(failure)?;
        node.map_or(Ok(()), |node| set_on_open(&top, &node)).map_err(failure)?;
        syncfs(&top).map_err(|error| failure(error.into()))
    }
}

fn check_path(trees: &mut Trees<'_>, top: Id, names: &[&str]) -> Result<()> {
    let missing = || {
        Error::Invalid(format!(
            "the backup has no {} (paths start at the top of the volume)",
            names.join("/")
        ))
    };
    let mut directory = Some(top);
    for name in names {
        let mut tree = trees.read(directory.ok_or_else(missing)?)?;
        directory = loop {
            let node = tree.next()?.ok_or_else(missing)?;
            if node.name.as_bytes() == name.as_bytes() {
                break node.subtree;
            }
        };
    }
    Ok(())
}

fn open_empty(path: &Path) -> io::Result<Cursor> {
    let cursor = Cursor::open(CWD, path)?;
    if skep_files::names(&cursor)?.next().transpose()?.is_some() {
        return Err(io::ErrorKind::DirectoryNotEmpty.into());
    }
    Ok(cursor)
}

/// The directory that was backed up. restic puts as many directories above it as its argument had; none for `.`.
pub(super) fn top_directory(trees: &mut Trees<'_>, record: &SnapshotRecord) -> Result<Option<Node>> {
    let [path] = record.paths.as_slice() else { return Ok(None) };
    let names: Vec<CString> =
        path.split('/').filter(|name| !name.is_empty()).take(PATH_DEPTH).flat_map(CString::new).collect();
    let (mut chain, mut found, mut tree) = (Vec::new(), None, record.tree);
    while chain.len() < names.len() {
        let Some((node, subtree)) = only_directory(trees, tree)? else { break };
        chain.push(node.name.clone());
        tree = subtree;
        if names.ends_with(&chain) {
            found = Some(node);
        }
    }
    Ok(found)
}

/// The one entry of a tree, if it has no other and that is a directory.
fn only_directory(trees: &mut Trees<'_>, id: Id) -> Result<Option<(Node, Id)>> {
    let mut tree = trees.read(id)?;
    let Some(node) = tree.next()?.filter(|node| node.kind == NodeKind::Dir) else { return Ok(None) };
    Ok(if tree.next()?.is_none() { node.subtree.map(|subtree| (node, subtree)) } else { None })
}
