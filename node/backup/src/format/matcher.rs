//! Finds repetitions for ruzstd's encoder.
//!
//! ruzstd's own search is several times slower than the rest of a backup. This one looks at one candidate for each
//! position, within one block, and takes longer steps where it finds nothing.

use ruzstd::encoding::{CompressionLevel, Matcher, Sequence};

/// The largest block of zstd, and so the farthest that a match reaches back.
const BLOCK_BYTES: usize = 128 << 10;
const TABLE_BITS: u32 = 14;
/// Shorter matches cost more time than they save space.
const MATCH_MIN: usize = 7;
/// ruzstd encodes longer ones wrongly.
const MATCH_MAX: usize = 65_536;
const WORD: usize = 8;

pub(crate) struct QuickMatcher {
    block: Vec<u8>,
    /// How many bytes of the input are still to come, so that small inputs get small buffers.
    unread: usize,
    /// For each hash, the position at which it was last seen. Those of earlier blocks are just poor candidates.
    seen: Vec<u32>,
}

impl QuickMatcher {
    pub(crate) fn new(input_bytes: usize) -> Self {
        Self { block: Vec::new(), unread: input_bytes, seen: vec![0; 1 << TABLE_BITS] }
    }
}

impl Matcher for QuickMatcher {
    fn get_next_space(&mut self) -> Vec<u8> {
        let mut space = std::mem::take(&mut self.block);
        // The encoder knows the last block by the room that is left in it.
        space.resize(BLOCK_BYTES.min(self.unread + 1), 0);
        space
    }

    fn get_last_space(&mut self) -> &[u8] {
        &self.block
    }

    fn commit_space(&mut self, space: Vec<u8>) {
        self.unread = self.unread.saturating_sub(space.len());
        self.block = space;
    }

    fn skip_matching(&mut self) {}

    fn start_matching(&mut self, mut emit: impl for<'a> FnMut(Sequence<'a>)) {
        let block = self.block.as_slice();
        let (mut done, mut at) = (0, 1);
        while let Some(here) = prefix(block, at) {
            let slot = (here.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - TABLE_BITS)) as usize;
            let earlier = std::mem::replace(&mut self.seen[slot], at as u32) as usize;
            if earlier >= at || prefix(block, earlier) != Some(here) {
                at += 1 + ((at - done) >> 6);
                continue;
            }
            let offset = at - earlier;
            while at > done.max(offset) && block[at - 1] == block[at - 1 - offset] {
                at -= 1;
            }
            let match_len = common(&block[at - offset..], &block[at..block.len().min(at + MATCH_MAX)]);
            emit(Sequence::Triple { literals: &block[done..at], offset, match_len });
            at += match_len;
            done = at;
        }
        emit(Sequence::Literals { literals: &block[done..] });
    }

    fn reset(&mut self, _: CompressionLevel) {}

    fn window_size(&self) -> u64 {
        BLOCK_BYTES as u64
    }
}

/// The `MATCH_MIN` bytes at a position, unless the end is near.
fn prefix(block: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_le_bytes(*block.get(at..)?.first_chunk()?) << (8 * (WORD - MATCH_MIN)))
}

/// The number of bytes with which both start.
fn common(one: &[u8], other: &[u8]) -> usize {
    let words = one.as_chunks::<WORD>().0.iter().zip(other.as_chunks::<WORD>().0);
    let start = WORD * words.take_while(|(a, b)| a == b).count();
    start + one[start..].iter().zip(&other[start..]).take_while(|(a, b)| a == b).count()
}
