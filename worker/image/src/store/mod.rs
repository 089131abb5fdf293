//! Which images the node has, under which names, and when they go.
//!
//! ```text
//! image_store.rs          the store and its index
//! store_files.rs          where its files are
//! temporary_directory.rs  what is not part of it yet
//! layer_hold.rs           keeps layers that are in use
//! unreadable.rs           keeps the files of images whose records cannot be read
//! names.rs                adds and removes names and images
//! copies.rs               names the images that other nodes have sent
//! manifests.rs            a cache of what registries have sent
//! budget.rs               removes images to free space
//! release_images.rs       finds the images of expired releases
//! change_listener.rs      announces changes
//! ```

pub(crate) mod budget;
pub(crate) mod change_listener;
pub(crate) mod copies;
pub(crate) mod image_store;
pub(crate) mod layer_hold;
pub(crate) mod manifests;
pub(crate) mod names;
pub(crate) mod release_images;
pub(crate) mod store_files;
pub(crate) mod temporary_directory;
pub(crate) mod unreadable;
