//! The format knows no holes. They are stored as blobs of zeros in a few sizes, whose ids are computed once.

use std::sync::OnceLock;

use super::{Hasher, Id};

/// Shorter holes are read like data.
pub(crate) const HOLE_MIN: u64 = 256 << 10;
/// Each size is twice the one before. The last is that of restic's largest blobs.
const SIZES: usize = 6;

#[derive(Clone, Copy)]
pub(crate) struct Hole(usize);

impl Hole {
    /// The largest that fits.
    pub(crate) fn within(bytes: u64) -> Option<Self> {
        (bytes / HOLE_MIN).checked_ilog2().map(|size| Self((size as usize).min(SIZES - 1)))
    }

    pub(crate) fn is(id: Id, bytes: u64) -> bool {
        Self::within(bytes).is_some_and(|hole| hole.bytes() == bytes && hole.id() == id)
    }

    pub(crate) fn bytes(self) -> u64 {
        HOLE_MIN << self.0
    }

    pub(crate) fn id(self) -> Id {
        static IDS: [OnceLock<Id>; SIZES] = [const { OnceLock::new() }; SIZES];
        *IDS[self.0].get_or_init(|| {
            let mut hasher = Hasher::new();
            (0..self.bytes() / 4096).for_each(|_| hasher.add(&[0; 4096]));
            hasher.finish()
        })
    }
}
