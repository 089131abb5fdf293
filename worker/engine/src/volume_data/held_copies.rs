//! The copies that this node has of other nodes' volumes. One is overwritten or deleted only if its data lives on elsewhere.

use std::path::Path;

use skep_model::{Generation, HeldCopy, VolumeDuties, VolumeGroupId};
use skep_snapshot::Replica;

use super::VolumeData;
use super::copy_note::CopyNote;
use super::data::{CopyKind, Result};

impl VolumeData {
    /// Reads the complete copies from the disk, for the node's description.
    pub(crate) async fn report_copies(&self) -> Vec<HeldCopy> {
        let copies = self.blocking(|data, _| Ok(data.held_copies())).await;
        if let Ok(copies) = copies {
            self.reported_copies.set(copies);
        }
        self.reported_copies.get()
    }

    /// A copy that cannot be read is not absent: a recovery would then start from older data, or empty. Blocks.
    fn held_copies(&self) -> Vec<HeldCopy> {
        let keys = match self.read_keys(CopyKind::Replicas) {
            Ok(keys) => keys,
            Err(error) => {
                tracing::warn!(%error, "cannot list the copies of volumes");
                return vec![HeldCopy::UNLISTED];
            }
        };
        let read = |key: &String| {
            let directory = self.directory(CopyKind::Replicas).join(key);
            held_copy(&directory).unwrap_or_else(|error| {
                tracing::warn!(key, %error, "cannot read a copy of volumes");
                Some(CopyNote::default().as_copy_of(group_of(&directory)))
            })
        };
        let mut copies: Vec<HeldCopy> = keys.iter().filter_map(read).collect();
        copies.sort_by_key(|copy| copy.group);
        copies
    }

    /// Renews the report if the copy in this directory is new, or has other data. Blocks.
    pub(super) fn report_if_new(&self, directory: &Path) {
        if let Ok(Some(copy)) = held_copy(directory)
            && !self.reported_copies.read(|all| all.iter().any(|reported| reported.has_same_runs(&copy)))
        {
            self.reported_copies.set(self.held_copies());
        }
    }

    /// Deletes the copies that the duties do not name, or sets them aside. It waits for those that are in use.
    pub async fn keep_copies(&self, duties: &VolumeDuties) {
        let mut keys = self.blocking(|data, _| Ok(data.keys(CopyKind::Replicas))).await.unwrap_or_default();
        keys.retain(|key| !key.parse().is_ok_and(|group| duties.copies.contains(&group)));
        for key in &keys {
            if let Err(error) = self.drop_copy(key, duties.clone()).await {
                tracing::warn!(key, %error, "cannot remove a copy of volumes that is no longer needed");
            }
        }
        if !keys.is_empty() {
            self.report_copies().await;
        }
    }

    async fn drop_copy(&self, key: &str, duties: VolumeDuties) -> Result<()> {
        let turn = self.lock_copy(CopyKind::Replicas, key).await?;
        self.blocking(move |data, _| {
            let turn = turn;
            data.finish_promotion(&turn.directory)?;
            match held_copy(&turn.directory)? {
                // The managers have yet to hear of it, or to decide.
                Some(copy) if !duties.unneeded.contains(&copy) => Ok(()),
                Some(copy) if !copy.may_be_replaced(&[], &duties.expendable) => {
                    data.set_copy_aside(&turn.directory, &copy)
                }
                _ => data.volumes.discard(&turn.directory),
            }
        })
        .await
    }

    /// Sets the copy in this directory aside, unless what is offered may replace it. Blocks.
    pub(super) fn make_way(
        &self,
        directory: &Path,
        offer: CopyNote,
        expendable: &[Generation],
    ) -> Result<()> {
        let Some(copy) = held_copy(directory)? else { return Ok(()) };
        let offered = Vec::from_iter(offer.lineages.into_values());
        if copy.may_be_replaced(&offered, expendable) {
            Ok(())
        } else {
            self.set_copy_aside(directory, &copy)
        }
    }
}

/// None if the directory has no complete copy.
fn held_copy(directory: &Path) -> Result<Option<HeldCopy>> {
    Ok(Replica::last_received(directory)?
        .map(|whole| CopyNote::decode(&whole.note).as_copy_of(group_of(directory))))
}

fn group_of(directory: &Path) -> VolumeGroupId {
    directory.file_name().and_then(|name| name.to_str()?.parse().ok()).unwrap_or(VolumeGroupId::new(0))
}
