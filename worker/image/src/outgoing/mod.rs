//! Reads images out of the store.
//!
//! ```text
//! send.rs           an image with its layers
//! layer_archive.rs  any part of a layer's archive
//! save.rs           several images as one archive
//! ```

pub(crate) mod layer_archive;
pub(crate) mod save;
pub(crate) mod send;
