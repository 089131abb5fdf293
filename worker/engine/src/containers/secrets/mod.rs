//! Secrets and configs: held in the daemon's memory, and shown to containers as files on a tmpfs.
//!
//! Managers send the versions that the node's tasks need (`manager/src/controlapi/content.rs`). They are
//! never written to disk. When a container is created, `fill.rs` fills in templates and `tmpfs.rs` writes the
//! container's files to a tmpfs of its own. The keeper mounts each file from there.

mod file;
mod fill;
mod received;
mod tmpfs;

pub(crate) use file::ContentFile;
pub(crate) use fill::ContentError;
pub(crate) use received::Contents;
