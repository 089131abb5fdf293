//! Makes a backup. One thread walks the source, cuts files into blobs and hashes them; others compress, seal and store
//! the new ones.

mod chunker;
mod describe;
mod dump;
mod parent;
mod run;
mod saver;
mod walk;

pub use run::{Saved, SnapshotMetadata, Upload};
