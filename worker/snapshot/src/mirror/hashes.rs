//! The hashes of the blocks of a mirror's large files. With them, a pass reads only the source to find what has changed.
//!
//! They stay on disk and are read chunk by chunk, so memory does not grow with them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::error::ActionContext;
use crate::hash::{BLOCK_BYTES, Hash, hash};
use crate::tree::content;
use crate::{Result, record};

/// To read a smaller copy costs about as much as to open its hashes.
pub(super) const HASHED_FILE_BYTES_MIN: u64 = 128 << 10;
/// Stands for a block that has to be read. Holes and the end of a file of hashes read like this.
pub(super) const UNKNOWN: Hash = [0; 16];
const HASH_BYTES: u64 = size_of::<Hash>() as u64;

/// Names the file with the hashes of one copy, and seeds them.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct HashesId(u64);

/// The nodes of a listing whose copies have hashes.
pub(super) type HashedNodes = BTreeMap<usize, HashesId>;

/// One hash for each block of a copy, in their order.
#[derive(Debug)]
pub(super) struct BlockHashes {
    pub(super) id: HashesId,
    file: File,
}

impl HashesId {
    pub(super) fn random() -> Self {
        Self(RandomState::new().hash_one(0))
    }

    fn file_name(self) -> String {
        format!("{:016x}", self.0)
    }
}

impl BlockHashes {
    pub(super) fn open(directory: &Path, id: HashesId) -> io::Result<Self> {
        let path = directory.join(id.file_name());
        let file = File::options().read(true).write(true).create(true).truncate(false).open(path)?;
        Ok(Self { id, file })
    }

    /// A part of a block, at a hole or at the end of the file, has no hash.
    pub(super) fn hash(&self, bytes: &[u8]) -> Hash {
        if bytes.len() as u64 == BLOCK_BYTES { hash(self.id.0, bytes) } else { UNKNOWN }
    }

    /// The hashes of all blocks that this range of the copy touches.
    pub(super) fn read<'a>(&self, range: &Range<u64>, buffer: &'a mut Vec<u8>) -> io::Result<&'a [Hash]> {
        Ok(content::read(&self.file, &position(range), buffer)?.as_chunks().0)
    }

    pub(super) fn write(&self, range: &Range<u64>, hashes: &[Hash]) -> io::Result<()> {
        self.file.write_all_at(hashes.as_flattened(), position(range).start)
    }

    pub(super) fn forget(&self, range: &Range<u64>) -> io::Result<()> {
        content::punch_hole(&self.file, position(range))
    }

    /// Forgets the blocks that a copy of this size does not have in full.
    pub(super) fn truncate(&self, size: u64) -> io::Result<()> {
        self.file.set_len(size / BLOCK_BYTES * HASH_BYTES)
    }
}

/// Where the hashes of the blocks are that this range of a copy touches.
fn position(range: &Range<u64>) -> Range<u64> {
    range.start / BLOCK_BYTES * HASH_BYTES..range.end.div_ceil(BLOCK_BYTES) * HASH_BYTES
}

/// Removes all other hashes from the directory.
pub(super) fn keep_only(directory: &Path, used: &HashedNodes) -> Result<()> {
    let used: BTreeSet<_> = used.values().map(|id| directory.join(id.file_name())).collect();
    let entries = fs::read_dir(directory).doing(|| format!("read {}", directory.display()))?;
    let mut unused = entries.flatten().map(|entry| entry.path()).filter(|path| !used.contains(path));
    unused.try_for_each(|path| record::remove(&path))
}
