//! The files of a repository, which are named by their hashes.

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::unless_damaged;
use crate::format::{Cipher, Id, compress, decompress};
use crate::{Error, Progress, ReadRange, Result, Storage};

/// The first byte of compressed JSON.
const COMPRESSED: u8 = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Folder {
    Data,
    Index,
    Keys,
    Locks,
    Snapshots,
    /// Our own, which restic ignores: a note for each pack that was found damaged, so that backups do not rely on it.
    Damaged,
}

impl Folder {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Data => "data",
            Self::Index => "index",
            Self::Keys => "keys",
            Self::Locks => "locks",
            Self::Snapshots => "snapshots",
            Self::Damaged => "damaged",
        }
    }

    pub(crate) fn path(self, id: Id) -> String {
        match self {
            Self::Data => format!("data/{:02x}/{id}", id.0[0]),
            _ => format!("{}/{id}", self.name()),
        }
    }

    /// Several times the longest JSON that restic writes there.
    fn json_max(self) -> usize {
        if self == Self::Index { 32 << 20 } else { 256 << 10 }
    }
}

/// A repository for the time of one call.
#[derive(Clone, Copy)]
pub(crate) struct Files<'a> {
    pub(crate) storage: &'a dyn Storage,
    pub(crate) cipher: &'a Cipher,
    pub(crate) progress: &'a Progress,
}

impl Files<'_> {
    /// The size of each file, sorted by id. Files with other names are not the repository's.
    pub(crate) fn sizes(&self, folder: Folder) -> Result<Vec<(Id, u64)>> {
        let listed = self.storage.list(folder.name(), self.progress)?;
        let sizes = listed.into_iter().filter_map(|file| {
            let id = Id::parse(file.path.rsplit('/').next()?)?;
            (folder.path(id) == file.path).then_some((id, file.size_bytes))
        });
        let mut sizes: Vec<_> = sizes.collect();
        sizes.sort_unstable();
        sizes.dedup_by_key(|file| file.0);
        Ok(sizes)
    }

    /// Sorted.
    pub(crate) fn ids(&self, folder: Folder) -> Result<Vec<Id>> {
        Ok(self.sizes(folder)?.into_iter().map(|file| file.0).collect())
    }

    pub(crate) fn read_pack(&self, pack: Id, offset: u64, length: u64) -> Result<Vec<u8>> {
        self.storage.get(&Folder::Data.path(pack), ReadRange::Range { offset, length }, self.progress)
    }

    pub(crate) fn read_json<T: DeserializeOwned>(&self, folder: Folder, id: Id) -> Result<T> {
        let path = folder.path(id);
        let sealed = self.storage.get(
            &path,
            ReadRange::Whole { max_bytes: folder.json_max() as u64 },
            self.progress,
        )?;
        let plain =
            Some(sealed).filter(|sealed| Id::of(sealed) == id).and_then(|sealed| self.cipher.open(&sealed));
        let json = plain.and_then(|plain| match plain.split_first() {
            Some((&COMPRESSED, packed)) => decompress(packed, folder.json_max()),
            _ => Some(plain),
        });
        json.and_then(|json| serde_json::from_slice(&json).ok())
            .ok_or_else(|| Error::Damaged(format!("{path} is not as it was written")))
    }

    pub(crate) fn seal_json(&self, folder: Folder, value: &impl Serialize) -> Result<Bytes> {
        let json = serde_json::to_vec(value).map_err(Error::other)?;
        if json.len() > folder.json_max() / 2 {
            return Err(Error::Invalid(format!("a file in {} would be too long", folder.name())));
        }
        let plain = compress(&json).map_or(json, |packed| [&[COMPRESSED], packed.as_slice()].concat());
        Ok(self.cipher.seal(&plain).into())
    }

    pub(crate) fn write_json(&self, folder: Folder, value: &impl Serialize) -> Result<Id> {
        let sealed = self.seal_json(folder, value)?;
        let id = Id::of(&sealed);
        self.write(&folder.path(id), sealed).map(|()| id)
    }

    /// Stores a file and reads it back. If it differs, it is deleted.
    pub(crate) fn write(&self, path: &str, bytes: Bytes) -> Result<()> {
        self.storage.put(path, bytes.clone(), self.progress)?;
        if self.holds(path, &bytes)? {
            return Ok(());
        }
        drop(self.storage.delete(path, self.progress));
        Err(Error::Damaged(format!("{path} did not read back as it was written")))
    }

    /// Whether there is such a file with just these bytes.
    pub(crate) fn holds(&self, path: &str, bytes: &[u8]) -> Result<bool> {
        let found = self.storage.get(path, ReadRange::Whole { max_bytes: bytes.len() as u64 }, self.progress);
        Ok(unless_damaged(found)?.is_some_and(|found| found == bytes))
    }

    pub(crate) fn delete(&self, folder: Folder, id: Id) -> Result<()> {
        self.storage.delete(&folder.path(id), self.progress)
    }
}
