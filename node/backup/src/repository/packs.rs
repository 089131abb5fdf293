//! Reads packs themselves, where the index is not enough.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use super::index::{Pack, PackIndex};
use super::{Files, Index, PackRange, runs};
use crate::Result;
use crate::error::unless_damaged;
use crate::format::{Blob, Decompressor, HEADER_MAX, Hasher, PackRecord, parse_header};
use crate::parallel::{each, map};

/// Adds the blobs of the packs that no index file describes well, from their headers. So a lost index file loses nothing.
pub(crate) fn adopt_packs(files: Files<'_>, index: &mut Index) -> Result<()> {
    let unknown = index.packs.iter().enumerate().filter(|(_, pack)| pack.file.is_none() || pack.is_suspect());
    let unknown: Vec<_> = unknown.map(|(at, pack)| (at, pack.id, pack.size_bytes)).collect();
    if unknown.is_empty() {
        return Ok(());
    }
    let shared = Mutex::new(&mut *index);
    each(unknown, |(at, id, size_bytes)| {
        let from_end = |length: u64| match size_bytes.checked_sub(length) {
            Some(offset) if length <= HEADER_MAX => unless_damaged(files.read_pack(id, offset, length)),
            _ => Ok(None),
        };
        let Some(length) = from_end(4)?.as_deref().and_then(<[u8]>::last_chunk).copied() else {
            return Ok(());
        };
        let end = from_end(u64::from(u32::from_le_bytes(length)) + 4)?;
        if let Some(blobs) = end.and_then(|end| open_header(files, &end)) {
            shared.lock().add_pack(at, &PackRecord { id, blobs });
        }
        Ok(())
    })?;
    index.sort();
    Ok(())
}

/// What reading some packs has found.
#[derive(Default)]
pub(crate) struct Findings {
    /// The positions of the packs that differ in any way from what was written.
    pub(crate) packs: BTreeSet<usize>,
    /// The positions of the entries that cannot be read.
    pub(crate) entries: BTreeSet<usize>,
}

/// Reads every byte of the chosen packs. Those with damage become suspect.
pub(crate) fn check_packs(files: Files<'_>, index: &Index, is_chosen: fn(&Pack) -> bool) -> Result<Findings> {
    let chosen: Vec<usize> = (0..index.packs.len()).filter(|at| is_chosen(&index.packs[*at])).collect();
    let mut findings = Findings::default();
    if chosen.is_empty() {
        return Ok(findings);
    }
    files.progress.start(chosen.iter().map(|at| index.packs[*at].size_bytes).fold(0, u64::saturating_add));
    let by_place = index.by_place();
    for (at, lost) in map(chosen, |at| Ok((at, check_pack(files, index, &by_place, at)?)))? {
        if let Some(lost) = lost {
            index.packs[at].suspect();
            findings.packs.insert(at);
            findings.entries.extend(lost);
        }
    }
    Ok(findings)
}

/// If the pack is damaged, the positions of its entries that are lost.
fn check_pack(
    files: Files<'_>,
    index: &Index,
    by_place: &PackIndex<'_>,
    at: usize,
) -> Result<Option<Vec<usize>>> {
    let (pack, entries) = (&index.packs[at], by_place.entries(at));
    let (mut hasher, mut positions, mut lost) = (Hasher::new(), by_place.positions(at), Vec::new());
    let mut decompressor = Decompressor::default();
    for part in runs(&entries) {
        let run = PackRange::read(files, index, part)?;
        hasher.add(&run.bytes);
        for (entry, position) in part.iter().zip(&mut positions) {
            files.progress.check()?;
            lost.extend(
                run.open_with(&mut decompressor, files.cipher, &entry.blob).is_none().then_some(position),
            );
        }
    }
    let start = entries.last().map_or(0, |entry| entry.blob.end());
    let end = match pack.size_bytes - start {
        length @ 1..=HEADER_MAX => {
            unless_damaged(files.read_pack(pack.id, start, length))?.unwrap_or_default()
        }
        _ => Vec::new(),
    };
    hasher.add(&end);
    files.progress.advance(pack.size_bytes);
    let agrees = open_header(files, &end)
        .is_some_and(|blobs| blobs.iter().eq(entries.iter().map(|entry| &entry.blob)));
    Ok((!(agrees && lost.is_empty() && hasher.finish() == pack.id)).then_some(lost))
}

/// From a sealed header with its length after it.
fn open_header(files: Files<'_>, end: &[u8]) -> Option<Vec<Blob>> {
    let (sealed, length) = end.split_last_chunk()?;
    parse_header(&files.cipher.open(sealed).filter(|_| sealed.len() == u32::from_le_bytes(*length) as usize)?)
}
