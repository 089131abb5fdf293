//! The images of other nodes of the swarm.

use std::fmt;

use skep_image::ImageId;
use skep_macros::boxed_async;
use skep_model::{Finding, TaskMessage};
use skep_runtime::Latest;

/// Which images of other nodes may stand for a name. Each choice includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImageSearch {
    /// Those that rank above a registry: the name has their id, or was given on a manager.
    Certain,
    /// All that were built or loaded on a node.
    Built,
    /// Also those that nodes have pulled, in place of a registry that has failed.
    Any,
}

/// Gets images from other nodes of the swarm.
#[boxed_async]
pub trait SwarmImages: fmt::Debug + Send + Sync {
    /// Gets the image, named as in a service, from another node. Returns its id; none if no node has it.
    /// Progress is reported through `progress`.
    ///
    /// # Errors
    /// Why the image did not arrive, for users.
    async fn fetch(
        &self,
        image: &str,
        search: ImageSearch,
        progress: &Latest<TaskMessage>,
    ) -> Result<Option<ImageId>, String>;

    /// What `skep doctor` should report.
    fn findings(&self) -> Vec<Finding>;
}
