//! The file that marks a place as a target, and shows whether a key is the right one.

use serde::{Deserialize, Serialize};

use crate::format::{Id, random};
use crate::storage::MARKER;
use crate::{Error, Progress, ReadRange, Result, Storage, TargetKey};

const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
pub(super) struct Marker {
    version: u32,
    salt: Id,
    proof: Id,
    /// Tells a damaged marker from a wrong key.
    checksum: Id,
}

impl Marker {
    pub(super) fn new(key: &TargetKey) -> Self {
        let salt = Id(random());
        let proof = proof(key, salt);
        Self { version: VERSION, salt, proof, checksum: checksum(salt, proof) }
    }

    pub(super) fn read(top: &dyn Storage) -> Result<Option<Self>> {
        let bytes = match top.get(MARKER, ReadRange::Whole { max_bytes: 64 << 10 }, &Progress::default()) {
            Err(Error::Missing(_)) => return Ok(None),
            other => other?,
        };
        match serde_json::from_slice::<Self>(&bytes) {
            Ok(marker) if marker.version > VERSION => {
                Err(Error::Invalid("a newer version of Skep has set up this backup target".into()))
            }
            Ok(marker) if marker.checksum == checksum(marker.salt, marker.proof) => Ok(Some(marker)),
            _ => Err(Error::Damaged(format!(
                "{MARKER} is not valid; delete it, and add the target with its key"
            ))),
        }
    }

    pub(super) fn write(&self, top: &dyn Storage) -> Result<()> {
        top.put(MARKER, serde_json::to_vec_pretty(self).map_err(Error::other)?.into(), &Progress::default())
    }

    pub(super) fn check(&self, key: &TargetKey) -> Result<()> {
        if self.proof == proof(key, self.salt) { Ok(()) } else { Err(Error::WrongKey) }
    }
}

fn proof(key: &TargetKey, salt: Id) -> Id {
    Id::of(key.derive("marker", &salt.0).as_slice())
}

fn checksum(salt: Id, proof: Id) -> Id {
    Id::of([salt.0, proof.0].as_flattened())
}
