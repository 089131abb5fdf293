//! Carries out a plan. At every step, each used blob is in a pack that an index file lists.

use super::plan::{PackAction, Plan};
use crate::format::{Id, PackRecord};
use crate::parallel::each;
use crate::repository::{Files, Folder, Index, IndexEntry, IndexWriter, Lock, PackRange, Packer, runs};
use crate::storage::TEMPORARY;
use crate::{Error, Result};

pub(super) struct Sweep<'a> {
    pub(super) files: Files<'a>,
    pub(super) lock: &'a Lock,
    pub(super) index: &'a Index,
    /// For each entry, whether it is needed.
    pub(super) kept: &'a [bool],
}

impl Sweep<'_> {
    /// Returns by how much the packs have shrunk.
    pub(super) fn run(&self, plan: &Plan) -> Result<u64> {
        let packs = || self.index.packs.iter().zip(&plan.fates);
        let going = || packs().filter(|(_, fate)| **fate != PackAction::Keep);
        let is_stray = |file: Option<usize>, fate: &PackAction| file.is_none() && *fate == PackAction::Delete;
        // First what needs no room, in case the target is full.
        self.delete_temporary_files()?;
        self.delete(
            Folder::Data,
            going().filter(|(pack, fate)| is_stray(pack.file, fate)).map(|(pack, _)| pack.id),
        )?;

        let added_bytes = self.write(plan)?;
        self.lock.confirm(self.files)?;
        let replaced = self.index.files.iter().zip(&plan.replaced).filter(|(_, is_replaced)| **is_replaced);
        self.delete(Folder::Index, replaced.map(|(file, _)| file.id))?;
        self.delete(
            Folder::Data,
            going().filter(|(pack, fate)| !is_stray(pack.file, fate)).map(|(pack, _)| pack.id),
        )?;

        let stays = |id: &Id| {
            self.index
                .packs
                .binary_search_by_key(id, |pack| pack.id)
                .is_ok_and(|at| plan.fates[at] == PackAction::Keep)
        };
        self.delete(Folder::Damaged, self.index.noted.iter().copied().filter(|id| !stays(id)))?;
        Ok(going().map(|(pack, _)| pack.size_bytes).fold(0, u64::saturating_add).saturating_sub(added_bytes))
    }

    pub(super) fn delete(&self, folder: Folder, ids: impl Iterator<Item = Id>) -> Result<()> {
        each(ids, |id| self.lock.check().and_then(|()| self.files.delete(folder, id)))
    }

    /// Writes the new packs and index files, and returns the size of the packs.
    fn write(&self, plan: &Plan) -> Result<u64> {
        let (index, by_place) = (self.index, self.index.by_place());
        let with_fate = |fate: PackAction| (0..index.packs.len()).filter(move |at| plan.fates[*at] == fate);
        let moving = |pack: usize| -> Vec<IndexEntry> {
            by_place.positions(pack).filter(|at| self.kept[*at]).map(|at| index.entries[at]).collect()
        };
        self.files.progress.start(
            with_fate(PackAction::Repack).flat_map(moving).map(|entry| u64::from(entry.blob.length)).sum(),
        );
        let packer = Packer::new(self.files);
        each(with_fate(PackAction::Repack), |pack| self.copy(&moving(pack), &packer))?;
        let added_bytes = packer.finish()?;

        let writer = IndexWriter::new(self.files);
        for at in with_fate(PackAction::Keep)
            .filter(|at| index.packs[*at].file.is_none_or(|file| plan.replaced[file]))
        {
            let blobs = by_place.entries(at).iter().map(|entry| entry.blob).collect();
            writer.add(PackRecord { id: index.packs[at].id, blobs })?;
        }
        writer.finish().map(|()| added_bytes)
    }

    fn copy(&self, entries: &[IndexEntry], packer: &Packer<'_>) -> Result<()> {
        for part in runs(entries) {
            let run = PackRange::read(self.files, self.index, part)?;
            for entry in part {
                self.files.progress.check()?;
                if run.open(self.files.cipher, &entry.blob).is_none() {
                    let pack = self.index.pack(entry);
                    pack.suspect();
                    return Err(Error::Damaged(format!(
                        "{} is not as it was written",
                        Folder::Data.path(pack.id)
                    )));
                }
                packer.add(entry.blob, run.sealed(&entry.blob).to_vec())?;
                self.files.progress.advance(entry.blob.length.into());
            }
        }
        Ok(())
    }

    /// Under the exclusive lock, others can be writing nothing but locks.
    fn delete_temporary_files(&self) -> Result<()> {
        let Files { storage, progress, .. } = self.files;
        let is_of = |path: &str, folder: Folder| path.starts_with(&format!("{TEMPORARY}/{}-", folder.name()));
        for file in storage.list(TEMPORARY, progress)? {
            if [Folder::Data, Folder::Index, Folder::Snapshots]
                .iter()
                .any(|folder| is_of(&file.path, *folder))
            {
                storage.delete(&file.path, progress)?;
            }
        }
        Ok(())
    }
}
