//! Stores what is needed to restore a layer's original archive from its unpacked files.
//!
//! Layers are stored unpacked. But the digest of a layer is that of its archive, so sending a layer to a
//! registry or another node requires the archive byte for byte. The outline contains what the unpacked files
//! lack: headers, padding and the end. It is written while the layer is unpacked ([`Recorder`]). Outline and
//! files together restore the archive ([`play`]).
//!
//! The outline is a gzip stream of pieces. A piece starts with one byte for its kind; numbers are
//! little-endian:
//!
//! | kind | content |
//! |------|---|
//! | 0    | length (4 bytes), bytes of the archive |
//! | 1    | length of a path (4), the path, offset in the file (8), length (8): this part of the file follows |
//! | 2    | nothing: the end |

mod measure;
mod piece;
mod plain;
mod play;
mod recorder;

pub(crate) use measure::measure;
pub(crate) use plain::{INCOMPLETE_LAYER, write_plain};
pub(crate) use play::play;
pub(crate) use recorder::Recorder;

#[cfg(test)]
mod tests;
