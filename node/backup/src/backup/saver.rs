//! Passes on the blobs that the repository does not have yet.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::mem::take;

use crate::Result;
use crate::format::{Blob, BlobKind, Hole, Id, compress, is_promising};
use crate::parallel::Submit;
use crate::repository::{Files, Index, Packer};

/// Small blobs go to a thread together, since waking one costs as much as sealing a few.
const BATCH_BYTES: usize = 256 << 10;
const BATCH_BLOBS: usize = 256;

pub(super) struct NewBlob {
    kind: BlobKind,
    id: Id,
    plain: Vec<u8>,
}

pub(super) struct Saver<'a> {
    index: &'a Index,
    submit: Submit<'a, Vec<NewBlob>>,
    new: BTreeSet<(Id, BlobKind)>,
    batch: Vec<NewBlob>,
    batch_bytes: usize,
}

impl<'a> Saver<'a> {
    pub(super) fn new(index: &'a Index, submit: Submit<'a, Vec<NewBlob>>) -> Self {
        Self { index, submit, new: BTreeSet::new(), batch: Vec::new(), batch_bytes: 0 }
    }

    pub(super) fn save(&mut self, kind: BlobKind, plain: Cow<'_, [u8]>) -> Result<Id> {
        self.save_as(kind, Id::of(&plain), || plain.into_owned())
    }

    pub(super) fn save_hole(&mut self, hole: Hole) -> Result<Id> {
        self.save_as(BlobKind::Data, hole.id(), || vec![0; hole.bytes() as usize])
    }

    pub(super) fn flush(&mut self) -> Result<()> {
        self.batch_bytes = 0;
        (self.submit)(take(&mut self.batch))
    }

    fn save_as(&mut self, kind: BlobKind, id: Id, plain: impl FnOnce() -> Vec<u8>) -> Result<Id> {
        if self.index.has(kind, id) || !self.new.insert((id, kind)) {
            return Ok(id);
        }
        let plain = plain();
        self.batch_bytes += plain.len();
        self.batch.push(NewBlob { kind, id, plain });
        if self.batch_bytes >= BATCH_BYTES || self.batch.len() >= BATCH_BLOBS {
            self.flush()?;
        }
        Ok(id)
    }
}

/// The other threads' side.
pub(super) fn store(files: Files<'_>, packer: &Packer<'_>, batch: Vec<NewBlob>) -> Result<()> {
    for NewBlob { kind, id, plain } in batch {
        files.progress.check()?;
        let (stored, uncompressed_length) = match is_promising(&plain).then(|| compress(&plain)).flatten() {
            Some(packed) => (packed, { plain }.len() as u32),
            None => (plain, 0),
        };
        let sealed = files.cipher.seal(&{ stored });
        packer.add(Blob { id, kind, offset: 0, length: 0, uncompressed_length }, sealed)?;
    }
    Ok(())
}
