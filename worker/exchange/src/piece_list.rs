//! The pieces in which a layer is sent: their sizes and digests.

use std::io::{self, Write};
use std::ops::Range;

use sha2::{Digest, Sha256};
use skep_wire::v1;

/// Size of a digest in bytes.
const DIGEST_BYTES: usize = 32;
/// The smallest and the largest piece, in bytes. Each piece on its way takes memory on both sides.
const PIECE_BYTES_MIN: u64 = 256 << 10;
const PIECE_BYTES_MAX: u64 = 4 << 20;
/// About how many pieces a layer has, so that several nodes can share the work.
const PIECES_WANTED: u64 = 128;
/// The largest number of pieces. Together with the largest piece, this allows layers of 4 TB.
const PIECES_MAX: u64 = 1 << 20;

/// The pieces of one layer, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PieceList {
    /// Size of the layer's uncompressed archive in bytes.
    size: u64,
    /// Size of each piece but the last.
    piece_bytes: u64,
    digests: Vec<[u8; DIGEST_BYTES]>,
}

impl PieceList {
    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    /// Number of pieces.
    pub(crate) fn count(&self) -> usize {
        self.digests.len()
    }

    /// Where a piece is in the archive; none if there is no such piece.
    pub(crate) fn range(&self, index: usize) -> Option<Range<u64>> {
        self.digests.get(index)?;
        let start = index as u64 * self.piece_bytes;
        Some(start..(start + self.piece_bytes).min(self.size))
    }

    /// Whether these bytes are the piece.
    pub(crate) fn fits(&self, index: usize, bytes: &[u8]) -> bool {
        self.digests.get(index).is_some_and(|digest| Sha256::digest(bytes).as_slice() == digest)
    }

    pub(crate) fn to_wire(&self) -> v1::LayerPieces {
        let Self { size, piece_bytes, digests } = self;
        v1::LayerPieces { size: *size, piece_bytes: *piece_bytes, digests: digests.as_flattened().to_vec() }
    }

    /// Reads the list that another node sent; none if it is not valid for a layer of this size.
    pub(crate) fn from_wire(form: &v1::LayerPieces, size: u64) -> Option<Self> {
        let v1::LayerPieces { piece_bytes, digests, .. } = form;
        let (digests, rest) = digests.as_chunks::<DIGEST_BYTES>();
        let fits = form.size == size
            && rest.is_empty()
            && (1..=PIECE_BYTES_MAX).contains(piece_bytes)
            && size.div_ceil(*piece_bytes) == digests.len() as u64;
        fits.then(|| Self { size, piece_bytes: *piece_bytes, digests: digests.to_vec() })
    }
}

/// Computes the pieces of an archive that is written to it, and the digest of the whole.
pub(crate) struct PieceHasher {
    list: PieceList,
    whole: Sha256,
    piece: Sha256,
    /// Number of bytes of the current piece so far.
    filled: u64,
    written: u64,
}

impl PieceHasher {
    /// Starts the list for an archive of `size` bytes.
    pub(crate) fn new(size: u64) -> Self {
        let piece_bytes = (size / PIECES_WANTED).next_power_of_two().clamp(PIECE_BYTES_MIN, PIECE_BYTES_MAX);
        let list = PieceList { size, piece_bytes, digests: Vec::new() };
        Self { list, whole: Sha256::new(), piece: Sha256::new(), filled: 0, written: 0 }
    }

    /// The list; none if the archive does not have this digest (`sha256:...`) or size.
    pub(crate) fn finish(mut self, digest: &str) -> Option<PieceList> {
        if self.filled > 0 {
            self.end_piece();
        }
        let hash = self.whole.finalize();
        let found = hex::encode(hash);
        let is_whole = self.written == self.list.size && self.list.digests.len() as u64 <= PIECES_MAX;
        (is_whole && digest.strip_prefix("sha256:") == Some(&found)).then_some(self.list)
    }

    fn end_piece(&mut self) {
        self.list.digests.push(self.piece.finalize_reset().into());
        self.filled = 0;
    }
}

impl Write for PieceHasher {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let left = usize::try_from(self.list.piece_bytes - self.filled).unwrap_or(usize::MAX);
        let bytes = bytes.get(..left).unwrap_or(bytes);
        self.whole.update(bytes);
        self.piece.update(bytes);
        self.filled += bytes.len() as u64;
        self.written += bytes.len() as u64;
        if self.filled == self.list.piece_bytes {
            self.end_piece();
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
pub(crate) fn listed(bytes: &[u8]) -> PieceList {
    let digest = hex::encode(Sha256::digest(bytes));
    let mut listing = PieceHasher::new(bytes.len() as u64);
    listing.write_all(bytes).unwrap();
    listing.finish(&format!("sha256:{digest}")).unwrap()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archive_has_pieces_with_digests() {
        let bytes: Vec<u8> = (0..600_000_u32).map(|number| number as u8).collect();
        let list = listed(&bytes);
        assert_eq!((list.count(), list.range(0), list.range(3)), (3, Some(0..262_144), None));
        let last = list.range(2).unwrap();
        assert_eq!(last, 524_288..600_000);
        assert!(list.fits(2, &bytes[524_288..]) && !list.fits(2, &bytes[..10]) && !list.fits(3, &[]));
        assert_eq!(PieceList::from_wire(&list.to_wire(), 600_000).as_ref(), Some(&list));
        assert_eq!(listed(&[]).count(), 0);
    }

    #[test]
    fn a_changed_archive_has_no_list_and_a_bad_list_is_refused() {
        let mut listing = PieceHasher::new(3);
        listing.write_all(b"abc").unwrap();
        assert_eq!(listing.finish("sha256:00"), None);
        let good = listed(b"abc").to_wire();
        assert_eq!(PieceList::from_wire(&good, 4), None);
        for piece_bytes in [0, 1, u64::MAX] {
            assert_eq!(PieceList::from_wire(&v1::LayerPieces { piece_bytes, ..good.clone() }, 3), None);
        }
        let digests = vec![0; 33];
        assert_eq!(PieceList::from_wire(&v1::LayerPieces { digests, ..good }, 3), None);
    }
}
