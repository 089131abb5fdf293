//! Hashes of blocks and files, with XXH3.

use serde::{Deserialize, Serialize};
use twox_hash::XxHash3_128;

/// The unit in which files are compared and sent. Databases write pages of 8 or 16 KiB.
pub(crate) const BLOCK_BYTES: u64 = 16 << 10;

pub(crate) type Hash = [u8; 16];

/// A block of a file that is not a hole. The last one may be short.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Block {
    pub(crate) index: u64,
    pub(crate) hash: Hash,
}

/// XXH3 is not cryptographic. Blocks are hashed with a random seed, so that a collision cannot be prepared for a known one.
pub(crate) fn hash(seed: u64, bytes: &[u8]) -> Hash {
    XxHash3_128::oneshot_with_seed(seed, bytes).to_le_bytes()
}

/// The blocks of `bytes`, which are at this offset of their file.
pub(crate) fn blocks_of(seed: u64, offset: u64, bytes: &[u8]) -> impl Iterator<Item = Block> {
    let numbered = bytes.chunks(BLOCK_BYTES as usize).zip(offset / BLOCK_BYTES..);
    numbered.map(move |(bytes, index)| Block { index, hash: hash(seed, bytes) })
}

/// The hash of a whole file, from its blocks in ascending order.
pub(crate) fn digest(blocks: &[Block]) -> Hash {
    let mut hasher = XxHash3_128::new();
    for block in blocks {
        hasher.write(&block.index.to_le_bytes());
        hasher.write(&block.hash);
    }
    hasher.finish_128().to_le_bytes()
}
