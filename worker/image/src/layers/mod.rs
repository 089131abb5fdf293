//! Single layers: from an archive to a directory for overlayfs, and back.
//!
//! ```text
//! extract.rs     unpacks a layer
//! unpack/        does this in a confined process
//! outline/       restores the archive from the unpacked files
//! implied.rs     directories for which the archive has no entry
//! provenance.rs  the archive's size, and which registries have it
//! compare.rs     what a container has changed
//! ```

pub(crate) mod compare;
pub(crate) mod extract;
pub(crate) mod implied;
pub(crate) mod outline;
pub(crate) mod provenance;
pub(crate) mod unpack;
