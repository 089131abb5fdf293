//! Decides what becomes of each pack and index file.

use crate::format::SEAL_BYTES;
use crate::repository::Index;

/// A pack is worth rewriting if one part in so many is unused,
const PACK_WASTE: u64 = 4;
/// and if all such packs together free one part in so many of the repository.
const TOTAL_WASTE: u64 = 20;
/// Every backup leaves small packs and a small index file. They are merged when there are so many.
const SMALL_COUNT: usize = 16;
const SMALL_PACK_BYTES: u64 = 512 << 10;
const SMALL_FILE_BLOBS: usize = 200;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PackAction {
    Keep,
    /// Its used blobs go to new packs.
    Repack,
    Delete,
}

pub(super) struct Plan {
    /// For each pack.
    pub(super) fates: Vec<PackAction>,
    /// For each index file, whether it is replaced.
    pub(super) replaced: Vec<bool>,
}

impl Plan {
    /// `kept` tells for each entry whether it is needed.
    pub(super) fn new(index: &Index, kept: &[bool], may_repack: bool) -> Self {
        let mut used = vec![0; index.packs.len()];
        for (entry, _) in index.entries.iter().zip(kept).filter(|(_, is_kept)| **is_kept) {
            used[entry.pack as usize] += entry.blob.packed_bytes();
        }
        let packs = || index.packs.iter().zip(&used).filter(|(_, used)| **used > 0);
        let waste = |size: u64, used: u64| {
            Some(size.saturating_sub(used + SEAL_BYTES as u64 + 4))
                .filter(|waste| *waste >= size / PACK_WASTE)
        };
        let freed =
            packs().filter_map(|(pack, used)| waste(pack.size_bytes, *used)).fold(0, u64::saturating_add);
        let pays = freed >= used.iter().sum::<u64>() / TOTAL_WASTE;
        let merges = packs().filter(|(pack, _)| pack.size_bytes < SMALL_PACK_BYTES).count() >= SMALL_COUNT;

        let fates = index.packs.iter().zip(&used).map(|(pack, used)| {
            let is_due = pack.is_suspect()
                || (pays && waste(pack.size_bytes, *used).is_some())
                || (merges && pack.size_bytes < SMALL_PACK_BYTES);
            match used {
                0 => PackAction::Delete,
                _ if is_due && may_repack => PackAction::Repack,
                _ => PackAction::Keep,
            }
        });
        let fates: Vec<PackAction> = fates.collect();
        Self { replaced: replaced_files(index, &fates), fates }
    }
}

fn replaced_files(index: &Index, fates: &[PackAction]) -> Vec<bool> {
    let merges = index.files.iter().filter(|file| file.blobs < SMALL_FILE_BLOBS).count() >= SMALL_COUNT;
    let replaced = index
        .files
        .iter()
        .map(|file| !file.is_readable || file.has_surplus || (merges && file.blobs < SMALL_FILE_BLOBS));
    let mut replaced: Vec<bool> = replaced.collect();
    let going = index.packs.iter().zip(fates).filter(|(_, fate)| **fate != PackAction::Keep);
    going.filter_map(|(pack, _)| pack.file).for_each(|file| replaced[file] = true);
    replaced
}
