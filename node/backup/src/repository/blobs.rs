//! Reads blobs, with one request for those that lie close together.

use std::borrow::Cow;

use super::{Files, Folder, Index, IndexEntry};
use crate::error::unless_damaged;
use crate::format::{Blob, BlobKind, Cipher, Decompressor, Id};
use crate::{Error, Result};

const RUN_BYTES: u64 = 8 << 20;
/// Reading so much in vain is quicker than another request.
const GAP_BYTES: u64 = 256 << 10;

/// Splits entries that are sorted by place into those that are read together.
pub(crate) fn runs(mut entries: &[IndexEntry]) -> impl Iterator<Item = &[IndexEntry]> {
    std::iter::from_fn(move || {
        let first = entries.first()?;
        let is_near = |pair: &&[IndexEntry]| {
            pair[1].pack == first.pack
                && u64::from(pair[1].blob.offset) <= pair[0].blob.end() + GAP_BYTES
                && pair[1].blob.end() <= u64::from(first.blob.offset) + RUN_BYTES
        };
        entries.split_off(..=entries.windows(2).take_while(is_near).count())
    })
}

/// A part of a pack.
pub(crate) struct PackRange {
    start: u32,
    /// Empty if the pack is gone or too short.
    pub(crate) bytes: Vec<u8>,
}

impl PackRange {
    pub(crate) fn read(files: Files<'_>, index: &Index, entries: &[IndexEntry]) -> Result<Self> {
        let Some(first) = entries.first() else { return Ok(Self { start: 0, bytes: Vec::new() }) };
        let start = first.blob.offset;
        let end = entries.iter().map(|entry| entry.blob.end()).fold(start.into(), u64::max);
        let bytes = files.read_pack(index.pack(first).id, start.into(), end - u64::from(start));
        Ok(Self { start, bytes: unless_damaged(bytes)?.unwrap_or_default() })
    }

    pub(crate) fn sealed(&self, blob: &Blob) -> &[u8] {
        let start = blob.offset.saturating_sub(self.start) as usize;
        self.bytes.get(start..start + blob.length as usize).unwrap_or_default()
    }

    pub(crate) fn open(&self, cipher: &Cipher, blob: &Blob) -> Option<Vec<u8>> {
        open(cipher, blob, self.sealed(blob))
    }

    /// The same, for those who read many blobs.
    pub(crate) fn open_with<'d>(
        &self,
        decompressor: &'d mut Decompressor,
        cipher: &Cipher,
        blob: &Blob,
    ) -> Option<Cow<'d, [u8]>> {
        open_with(decompressor, cipher, blob, self.sealed(blob))
    }
}

/// The content of a blob; none if it is not what its entry says.
pub(super) fn open(cipher: &Cipher, blob: &Blob, sealed: &[u8]) -> Option<Vec<u8>> {
    open_with(&mut Decompressor::default(), cipher, blob, sealed).map(Cow::into_owned)
}

fn open_with<'d>(
    decompressor: &'d mut Decompressor,
    cipher: &Cipher,
    blob: &Blob,
    sealed: &[u8],
) -> Option<Cow<'d, [u8]>> {
    let mut plain = Cow::from(cipher.open(sealed)?);
    if blob.uncompressed_length != 0 {
        plain = decompressor.decompress(&plain, blob.plain_bytes())?;
    }
    (plain.len() == blob.plain_bytes() && Id::of(&plain) == blob.id).then_some(plain)
}

/// Tries each copy. The packs of those that fail become suspect.
pub(crate) fn read_blob(files: Files<'_>, index: &Index, kind: BlobKind, id: Id) -> Result<Vec<u8>> {
    let mut problem = format!("no pack has the blob {}", id.short());
    for entry in index.copies(kind, id) {
        if let Some(plain) = PackRange::read(files, index, &[*entry])?.open(files.cipher, &entry.blob) {
            return Ok(plain);
        }
        index.pack(entry).suspect();
        problem = format!("{} is not as it was written", Folder::Data.path(index.pack(entry).id));
    }
    Err(Error::Damaged(problem))
}
