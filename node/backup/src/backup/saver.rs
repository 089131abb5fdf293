//! Passes on the blobs that the repository does not have yet.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, Sender, channel};

use crate::Result;
use crate::format::{Blob, BlobKind, Compressor, Hole, Id};
use crate::parallel::Submit;
use crate::repository::{Files, Index, Packer};

/// Small blobs go to a thread together, since waking one costs as much as sealing a few.
const BATCH_BYTES: usize = 256 << 10;
const BATCH_BLOBS: usize = 256;

struct NewBlob {
    kind: BlobKind,
    id: Id,
    length: usize,
}

pub(super) struct Batch {
    blobs: Vec<NewBlob>,
    /// Their contents, one after the other.
    bytes: Vec<u8>,
    /// Takes the buffer back for the next batch.
    recycler: Option<Sender<Vec<u8>>>,
}

pub(super) struct Saver<'a> {
    index: &'a Index,
    submit: Submit<'a, Batch>,
    new: BTreeSet<(Id, BlobKind)>,
    batch: Batch,
    recycled: Receiver<Vec<u8>>,
}

impl<'a> Saver<'a> {
    pub(super) fn new(index: &'a Index, submit: Submit<'a, Batch>) -> Self {
        let (recycler, recycled) = channel();
        let batch = Batch { blobs: Vec::new(), bytes: Vec::new(), recycler: Some(recycler) };
        Self { index, submit, new: BTreeSet::new(), batch, recycled }
    }

    pub(super) fn save(&mut self, kind: BlobKind, plain: Cow<'_, [u8]>) -> Result<Id> {
        self.save_as(kind, Id::of(&plain), || plain)
    }

    pub(super) fn save_hole(&mut self, hole: Hole) -> Result<Id> {
        self.save_as(BlobKind::Data, hole.id(), || vec![0; hole.bytes() as usize].into())
    }

    pub(super) fn flush(&mut self) -> Result<()> {
        let bytes = self.recycled.try_recv().unwrap_or_default();
        let next = Batch { blobs: Vec::new(), bytes, recycler: self.batch.recycler.clone() };
        (self.submit)(std::mem::replace(&mut self.batch, next))
    }

    fn save_as<'p>(&mut self, kind: BlobKind, id: Id, plain: impl FnOnce() -> Cow<'p, [u8]>) -> Result<Id> {
        if self.index.has(kind, id) || !self.new.insert((id, kind)) {
            return Ok(id);
        }
        let plain = plain();
        let blob = NewBlob { kind, id, length: plain.len() };
        match plain {
            // A tree may be too large for a second copy.
            Cow::Owned(bytes) if bytes.len() >= BATCH_BYTES => {
                (self.submit)(Batch { blobs: vec![blob], bytes, recycler: None })?;
            }
            _ => {
                self.batch.blobs.push(blob);
                self.batch.bytes.extend_from_slice(&plain);
            }
        }
        if self.batch.bytes.len() >= BATCH_BYTES || self.batch.blobs.len() >= BATCH_BLOBS {
            self.flush()?;
        }
        Ok(id)
    }
}

/// The other threads' side.
pub(super) fn store(
    files: Files<'_>,
    packer: &Packer<'_>,
    compressor: &mut Compressor,
    batch: Batch,
) -> Result<()> {
    let Batch { blobs, mut bytes, recycler } = batch;
    let mut start = 0;
    for NewBlob { kind, id, length } in blobs {
        files.progress.check()?;
        let plain = &bytes[start..start + length];
        start += length;
        let (sealed, uncompressed_length) = match compressor.compress(plain) {
            Some(packed) => (files.cipher.seal(&packed), length as u32),
            None => (files.cipher.seal(plain), 0),
        };
        packer.add(Blob { id, kind, offset: 0, length: 0, uncompressed_length }, sealed)?;
    }
    if let Some(recycler) = recycler {
        bytes.clear();
        // The walk may be over.
        drop(recycler.send(bytes));
    }
    Ok(())
}
