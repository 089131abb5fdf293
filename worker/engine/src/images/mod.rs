//! Gets the images of containers: from the node's store, a registry, or other nodes.

mod find;
pub(crate) mod merged_view;
mod pulls;
mod swarm_images;

pub(crate) use find::ImageRequest;
pub use find::Images;
pub use swarm_images::{ImageSearch, SwarmImages};
