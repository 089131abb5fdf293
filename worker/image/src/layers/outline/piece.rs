//! The kinds of pieces in an outline.

/// Bytes of the archive.
pub(super) const BYTES: u8 = 0;
/// A part of a file.
pub(super) const FILE: u8 = 1;
pub(super) const END: u8 = 2;
