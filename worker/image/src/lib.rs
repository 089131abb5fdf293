//! The images of one node: their names, configurations and unpacked layers.
//!
//! `archive/` reads archives of `docker save` and OCI tools. `extract.rs` unpacks a
//! layer for overlayfs; `unpack/` does this in a separate process. `outline/` restores a layer's archive.
//! `store.rs` manages names and layers. `new_layers.rs` brings in new layers for `load.rs`, `import.rs` and
//! `receive.rs` (registries and other nodes). `send.rs` reads images out of the store, `layer_archive.rs` parts of
//! their layers, and `save.rs` makes archives of them. `origin.rs` tells which images no registry has.
//! `names.rs` and `budget.rs` remove images. `building.rs` keeps the layers of builds. `store_files.rs` knows where all files are. `unreadable.rs` keeps
//! files of images whose records cannot be read. `compare.rs` finds what a container has changed.
//!
//! The crate blocks by design: the engine calls it from threads.

mod archive;
mod budget;
mod build_layers;
mod building;
pub mod builtin;
mod change_listener;
mod changes;
mod commit;
mod compare;
mod config;
mod copies;
mod digest;
mod error;
mod extract;
#[doc(hidden)]
pub mod fuzzing;
mod health_change;
mod history;
mod image;
mod implied;
mod import;
mod layer_archive;
mod layer_hold;
mod load;
mod loaded_libraries;
mod manifests;
mod names;
mod new_layers;
mod origin;
mod outline;
mod platform;
mod provenance;
mod receive;
mod release_images;
mod save;
mod send;
mod store;
mod store_files;
mod temporary_directory;
mod unpack;
mod unreadable;

pub use budget::Pruned;
pub use build_layers::BuildLayers;
pub use building::{BUILD_LABEL, UnpackedDirectory};
pub use commit::Commit;
pub use compare::{Difference, compare};
pub use error::Error;
pub use extract::unpack_archive;
pub use history::HistoryStep;
pub use image::{Config, Healthcheck, Image, ImageId};
pub use layer_archive::LayerArchive;
pub use load::Loaded;
pub use names::Removed;
pub use provenance::{LayerSource, RemoteLayer};
pub use receive::IncomingImage;
pub use release_images::KnownImages;
pub use save::ImageExport;
pub use send::{OutgoingImage, SentLayer};
pub use store::ImageStore;
pub use unpack::{UNPACK_ARGUMENT, unpack_main};
pub use unreadable::Unreadable;
