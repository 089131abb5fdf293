//! Saves a stream as the only file of a snapshot.

use std::ffi::CString;
use std::io::{self, Read};

use super::chunker::{StreamChunks, seed};
use super::saver::Saver;
use super::walk::{FILE_BLOBS_MAX, WalkResult};
use super::{SnapshotMetadata, Upload};
use crate::format::{BlobKind, Id, Node, NodeKind, Time, TreeWriter};
use crate::{Error, Progress, Repository, Result, Snapshot};

impl Repository {
    /// Like [`Self::upload`], for a directory with the one file [`Snapshot::DUMP`]. It needs no room on the disk, and reads nothing
    /// before it has its lock.
    ///
    /// # Errors
    /// As there.
    pub fn upload_dump(
        &self,
        stream: &mut dyn Read,
        about: &SnapshotMetadata,
        progress: &Progress,
    ) -> Result<Upload> {
        let (name, mut about) = (about.checked_name()?, about.clone());
        about.tags.push(Snapshot::DUMP.into());
        progress.start(0);
        self.upload_with(&about, progress, |files, _, mut saver, _| {
            let failure = |error: io::Error| Error::local("back up", "the dump", error);
            let (mut chunks, mut content, mut bytes) =
                (StreamChunks::new(stream, seed(files.cipher)), Vec::new(), 0);
            while let Some(blob) = chunks.next().map_err(failure)? {
                progress.check()?;
                progress.advance(blob.len() as u64);
                bytes += blob.len() as u64;
                content.push(saver.save(BlobKind::Data, blob.into())?);
                if content.len() > FILE_BLOBS_MAX {
                    return Err(failure(io::ErrorKind::FileTooLarge.into()));
                }
            }
            let mut file =
                Node::new(CString::new(Snapshot::DUMP).map_err(Error::other)?, NodeKind::File, 0o600);
            (file.size, file.links, file.content) = (bytes, 1, Some(content));
            let mut directory = Node::new(name, NodeKind::Dir, 0o700);
            directory.subtree = Some(save_alone(&mut saver, file, Time(about.time))?);
            let tree = save_alone(&mut saver, directory, Time(about.time))?;
            saver.flush()?;
            Ok(WalkResult { tree, files: 1, bytes })
        })
    }
}

/// Saves a tree with this one entry.
fn save_alone(saver: &mut Saver<'_>, mut node: Node, time: Time) -> Result<Id> {
    (node.mtime, node.ctime, node.atime) = (time, time, time);
    let mut tree = TreeWriter::new();
    tree.add(&node)?;
    saver.save(BlobKind::Tree, tree.finish().into())
}
