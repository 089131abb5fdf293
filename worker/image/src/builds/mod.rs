//! Makes new images on this node.
//!
//! ```text
//! build_layers.rs  the layers that a build makes and needs
//! building.rs      what else it needs of the store
//! commit.rs        an image of what a container has written
//! ```

pub(crate) mod build_layers;
pub(crate) mod building;
pub(crate) mod commit;
