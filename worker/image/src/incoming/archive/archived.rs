//! What an archive says of its images.

use skep_model::ImageReference;

use super::spool::Stored;

/// One image in an archive.
pub(crate) struct Archived {
    /// The configuration exactly as in the archive; its digest is the image's id.
    pub(crate) config: Vec<u8>,
    pub(crate) references: Vec<ImageReference>,
    /// The lowest layer first.
    pub(crate) layers: Vec<ArchivedLayer>,
}

/// One layer in an archive, plain or compressed.
pub(crate) struct ArchivedLayer {
    pub(crate) name: String,
    pub(crate) place: Stored,
    /// The expected digest and size of its bytes, if the archive states them.
    pub(crate) stated: Option<(String, u64)>,
}
