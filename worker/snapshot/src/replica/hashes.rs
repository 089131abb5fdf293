//! The remembered hashes of a replica's files.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::error::ActionContext;
use crate::hash::{Block, Hash, digest};
use crate::tree::Flush;
use crate::{Error, Result, record};

/// Up to this many blocks are stored in the replica's state.
const INLINE_MAX: usize = 16;

/// The blocks of one file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Hashes {
    Inline(Vec<Block>),
    /// They are in the file that is named after their digest, and are read only if the file changes.
    Stored(Hash),
}

impl Default for Hashes {
    fn default() -> Self {
        Self::Inline(Vec::new())
    }
}

impl Hashes {
    pub(super) fn digest(&self) -> Hash {
        match self {
            Self::Inline(blocks) => digest(blocks),
            Self::Stored(digest) => *digest,
        }
    }
}

/// The directory with the hashes of large files.
#[derive(Debug)]
pub(super) struct HashStore(PathBuf);

impl HashStore {
    pub(super) fn open(directory: PathBuf) -> Result<Self> {
        record::create_directory(&directory).map(|()| Self(directory))
    }

    pub(super) fn directory(&self) -> &Path {
        &self.0
    }

    pub(super) fn has(&self, hashes: &Hashes) -> bool {
        match hashes {
            Hashes::Inline(_) => true,
            Hashes::Stored(digest) => self.path(digest).exists(),
        }
    }

    pub(super) fn load(&self, hashes: &Hashes) -> Result<Vec<Block>> {
        let path = match hashes {
            Hashes::Inline(blocks) => return Ok(blocks.clone()),
            Hashes::Stored(digest) => self.path(digest),
        };
        if let Some(blocks) = record::read(&path)? {
            return Ok(blocks);
        }
        record::remove(&path)?;
        Err(Error::Damaged(format!("{} cannot be read; the next transfer repairs this", path.display())))
    }

    pub(super) fn store(&self, blocks: Vec<Block>, flush: &mut Flush) -> Result<Hashes> {
        if blocks.len() <= INLINE_MAX {
            return Ok(Hashes::Inline(blocks));
        }
        let digest = digest(&blocks);
        // What a failed transfer wrote is removed before the next one, so a file that exists is complete.
        if !self.path(&digest).exists() {
            flush.add(record::write(&self.path(&digest), &blocks)?);
        }
        Ok(Hashes::Stored(digest))
    }

    pub(super) fn keep_only(&self, used: &[Hashes]) -> Result<()> {
        let stored = used.iter().filter(|hashes| matches!(hashes, Hashes::Stored(_)));
        let used: BTreeSet<PathBuf> = stored.map(|hashes| self.path(&hashes.digest())).collect();
        let entries = std::fs::read_dir(&self.0).doing(|| format!("read {}", self.0.display()))?;
        let mut unused = entries.flatten().map(|entry| entry.path()).filter(|path| !used.contains(path));
        unused.try_for_each(|path| record::remove(&path))
    }

    fn path(&self, digest: &Hash) -> PathBuf {
        self.0.join(format!("{:032x}", u128::from_le_bytes(*digest)))
    }
}
