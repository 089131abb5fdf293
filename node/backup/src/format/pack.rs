//! A pack is sealed blobs of one kind, a sealed header that lists them, and the length of that header.

use serde::{Deserialize, Serialize};

use super::{Cipher, Id, SEAL_BYTES, TREES_MAX};

const PACK_BYTES: usize = 8 << 20;
/// Keeps headers and the parts of the index small.
const PACK_BLOBS: usize = 5000;
/// restic's limit.
pub(crate) const HEADER_MAX: u64 = 16 << 20;
/// Twice restic's largest.
const DATA_MAX: usize = 16 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum BlobKind {
    Data,
    Tree,
}

/// A blob and its place in a pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Blob {
    pub(crate) id: Id,
    #[serde(rename = "type")]
    pub(crate) kind: BlobKind,
    pub(crate) offset: u32,
    /// As it is stored.
    pub(crate) length: u32,
    /// Zero if it is not compressed.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) uncompressed_length: u32,
}

impl Blob {
    pub(crate) fn end(&self) -> u64 {
        u64::from(self.offset) + u64::from(self.length)
    }

    pub(crate) fn plain_bytes(&self) -> usize {
        match self.uncompressed_length {
            0 => (self.length as usize).saturating_sub(SEAL_BYTES),
            length => length as usize,
        }
    }

    /// Whether it is in a pack of this size, and small enough to be read.
    pub(crate) fn fits(&self, pack_bytes: u64) -> bool {
        let max = if self.kind == BlobKind::Data { DATA_MAX } else { TREES_MAX };
        let stored = SEAL_BYTES..=max + SEAL_BYTES;
        self.end() <= pack_bytes && stored.contains(&(self.length as usize)) && self.plain_bytes() <= max
    }

    /// What it adds to a pack.
    pub(crate) fn packed_bytes(&self) -> u64 {
        u64::from(self.length) + if self.uncompressed_length == 0 { 37 } else { 41 }
    }
}

/// A pack as an index file lists it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct PackRecord {
    pub(crate) id: Id,
    pub(crate) blobs: Vec<Blob>,
}

impl PackRecord {
    pub(crate) fn size_bytes(&self) -> u64 {
        self.blobs.iter().map(Blob::packed_bytes).sum::<u64>() + SEAL_BYTES as u64 + 4
    }
}

#[derive(Default)]
pub(crate) struct PackWriter {
    bytes: Vec<u8>,
    blobs: Vec<Blob>,
}

impl PackWriter {
    pub(crate) fn is_empty(&self) -> bool {
        self.blobs.is_empty()
    }

    pub(crate) fn has_room(&self, sealed: &[u8]) -> bool {
        self.is_empty() || (self.bytes.len() + sealed.len() <= PACK_BYTES && self.blobs.len() < PACK_BLOBS)
    }

    /// Appends a blob, and gives it its new place.
    pub(crate) fn add(&mut self, blob: Blob, sealed: &[u8]) {
        if self.is_empty() {
            self.bytes.reserve_exact(PACK_BYTES.max(sealed.len()) + PACK_BLOBS * 64);
        }
        self.blobs.push(Blob { offset: self.bytes.len() as u32, length: sealed.len() as u32, ..blob });
        self.bytes.extend_from_slice(sealed);
    }

    pub(crate) fn finish(mut self, cipher: &Cipher) -> (PackRecord, Vec<u8>) {
        let mut header = Vec::new();
        for blob in &self.blobs {
            let is_compressed = blob.uncompressed_length != 0;
            header.push(u8::from(is_compressed) << 1 | u8::from(blob.kind == BlobKind::Tree));
            header.extend(blob.length.to_le_bytes());
            if is_compressed {
                header.extend(blob.uncompressed_length.to_le_bytes());
            }
            header.extend(blob.id.0);
        }
        let header = cipher.seal(&header);
        self.bytes.extend_from_slice(&header);
        self.bytes.extend((header.len() as u32).to_le_bytes());
        (PackRecord { id: Id::of(&self.bytes), blobs: self.blobs }, self.bytes)
    }
}

/// The blobs that a header lists, after it was opened.
pub(crate) fn parse_header(mut header: &[u8]) -> Option<Vec<Blob>> {
    fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
        bytes.split_off(..N)?.try_into().ok()
    }
    let (mut blobs, mut offset) = (Vec::new(), 0u32);
    while let Some([flags]) = take(&mut header) {
        let kind =
            *[BlobKind::Data, BlobKind::Tree, BlobKind::Data, BlobKind::Tree].get(usize::from(flags))?;
        let length = u32::from_le_bytes(take(&mut header)?);
        let uncompressed_length = if flags & 2 == 0 { 0 } else { u32::from_le_bytes(take(&mut header)?) };
        blobs.push(Blob { id: Id(take(&mut header)?), kind, offset, length, uncompressed_length });
        offset = offset.checked_add(length)?;
    }
    Some(blobs)
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}
