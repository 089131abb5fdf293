//! One secret or config as a file in a container.

use std::fmt;

/// A secret or config as a container sees it.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct ContentFile {
    /// The absolute path in the container.
    pub(super) target: String,
    /// User id of the owner.
    pub(super) uid: u32,
    /// Group id.
    pub(super) gid: u32,
    /// The mode bits.
    pub(super) mode: u32,
    /// Its content, with templates filled in.
    pub(super) bytes: Vec<u8>,
}

impl ContentFile {
    /// A file with this content; `owner` are the numbers of its user and group.
    pub(crate) fn new(target: &str, owner: (u32, u32), mode: u32, bytes: Vec<u8>) -> Self {
        Self { target: target.to_owned(), uid: owner.0, gid: owner.1, mode, bytes }
    }
}

impl fmt::Debug for ContentFile {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "ContentFile({}, {} bytes)", self.target, self.bytes.len())
    }
}
