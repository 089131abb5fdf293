//! Stores large values in pieces.
//!
//! sled rewrites a page of up to 16 values as a whole, puts a page of more than 128 KiB into a file of its own, and
//! deletes such files late. Large values would fill the disk that way. So the key holds only the first piece, and the
//! others are under the key, [`MARK`] and their number.

use sled::{Batch, IVec, Tree};

/// Values of this many bytes or more are split.
const SPLIT_BYTES: usize = 256 << 10;
/// Size of a piece in bytes. A page of them stays in sled's main file.
const PIECE_BYTES: usize = 4 << 10;
/// No name contains this, and the ids in keys are shorter.
const MARK: &[u8] = b"\0piece of a large value\0";

/// Adds to `batch` what replaces the value of `key`, or removes it.
pub(crate) fn change(tree: &Tree, batch: &mut Batch, key: &[u8], value: Option<&[u8]>) -> sled::Result<()> {
    if let Some(first) = tree.get(key)? {
        for piece in rest(tree, key, &first) {
            batch.remove(piece?.0);
        }
    }
    match value {
        None => batch.remove(key),
        Some(value) if value.len() < SPLIT_BYTES => batch.insert(key, value),
        Some(value) => {
            let (first, rest) = value.split_at(PIECE_BYTES);
            batch.insert(key, first);
            for (number, piece) in (1_u32..).zip(rest.chunks(PIECE_BYTES)) {
                batch.insert([key, MARK, &number.to_be_bytes()].concat(), piece);
            }
        }
    }
    Ok(())
}

/// The whole value of a key that holds `first`.
pub(crate) fn whole(tree: &Tree, key: &[u8], first: &[u8]) -> sled::Result<Vec<u8>> {
    let mut value = first.to_vec();
    for piece in rest(tree, key, first) {
        value.extend_from_slice(&piece?.1);
    }
    Ok(value)
}

/// Whether a key is that of a further piece.
pub(crate) fn is_piece(key: &[u8]) -> bool {
    key.split_last_chunk::<4>().is_some_and(|(start, _)| start.ends_with(MARK))
}

/// The pieces that follow `first`, with their keys.
fn rest(tree: &Tree, key: &[u8], first: &[u8]) -> impl Iterator<Item = sled::Result<(IVec, IVec)>> {
    (first.len() == PIECE_BYTES).then(|| tree.scan_prefix([key, MARK].concat())).into_iter().flatten()
}
