//! The images of one node: their names, configurations and unpacked layers.
//!
//! ```text
//! incoming/      images from registries, other nodes and archives
//! builds/        images that builds and commits make here
//! outgoing/      images for registries, other nodes and archives
//! store/         which images there are, their names and files, and when they go
//! layers/        unpacks a layer for overlayfs, and restores its archive
//! description/   configuration, platform, history and digests
//! ```
//!
//! The crate blocks by design: the engine calls it from threads.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "never simulated")]

mod builds;
mod description;
mod error;
#[doc(hidden)]
pub mod fuzzing;
mod incoming;
mod layers;
mod outgoing;
mod store;

pub use builds::build_layers::BuildLayers;
pub use builds::building::{BUILD_LABEL, UnpackedDirectory};
pub use builds::commit::Commit;
pub use description::history::HistoryStep;
pub use description::image::{Config, Healthcheck, Image, ImageId};
pub use error::Error;
pub use incoming::builtin;
pub use incoming::load::Loaded;
pub use incoming::receive::IncomingImage;
pub use layers::compare::{Difference, compare};
pub use layers::extract::unpack_archive;
pub use layers::provenance::{LayerSource, RemoteLayer};
pub use layers::unpack::{UNPACK_ARGUMENT, unpack_main};
pub use outgoing::layer_archive::LayerArchive;
pub use outgoing::save::ImageExport;
pub use outgoing::send::{OutgoingImage, SentLayer};
pub use store::budget::Pruned;
pub use store::image_store::ImageStore;
pub use store::names::Removed;
pub use store::release_images::KnownImages;
pub use store::unreadable::Unreadable;
