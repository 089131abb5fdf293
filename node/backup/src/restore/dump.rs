//! Reads the only file of a dump as a stream.

use super::run::top_directory;
use crate::format::{BlobKind, SnapshotRecord};
use crate::parallel::map;
use crate::repository::{Folder, Index, Snapshots, Trees, adopt_packs, read_blob};
use crate::{Error, Progress, Repository, Result, Snapshot};

/// So many blobs are fetched together.
const BATCH_BLOBS: usize = 12;

impl Repository {
    /// Gives the output that [`Self::upload_dump`] has saved to `write`, piece by piece. Each piece is checked first.
    ///
    /// # Errors
    /// If the snapshot is no dump, or is damaged. A part of it may have been written by then.
    pub fn read_dump(
        &self,
        id: &str,
        write: &mut dyn FnMut(Vec<u8>) -> Result<()>,
        progress: &Progress,
    ) -> Result<()> {
        self.while_reading(progress, || {
            let files = self.files(progress);
            let record: SnapshotRecord =
                files.read_json(Folder::Snapshots, Snapshots::resolve(files, id)?)?;
            let mut index = Index::load(files)?;
            adopt_packs(files, &mut index)?;
            let mut trees = Trees::new(files, &index);
            let top =
                top_directory(&mut trees, &record)?.and_then(|node| node.subtree).unwrap_or(record.tree);
            let file =
                trees.read(top)?.next()?.filter(|node| node.name.as_bytes() == Snapshot::DUMP.as_bytes());
            let file = file.ok_or_else(|| Error::Invalid("the backup is not a dump".into()))?;

            // Half a dump may do harm in a database, so what is known to be missing is reported first.
            let size_of = |id: &_| Some(index.copies(BlobKind::Data, *id).first()?.blob.plain_bytes() as u64);
            if file.blobs().iter().map(size_of).sum::<Option<u64>>() != Some(file.size) {
                return Err(Error::Damaged("a part of the dump is in no pack".into()));
            }
            for batch in file.blobs().chunks(BATCH_BLOBS) {
                let mut pieces = map(batch.iter().enumerate(), |(at, id)| {
                    Ok((at, read_blob(files, &index, BlobKind::Data, *id)?))
                })?;
                pieces.sort_by_key(|(at, _)| *at);
                pieces.into_iter().try_for_each(|(_, piece)| write(piece))?;
            }
            Ok(())
        })
    }
}
