//! Images that no registry has, but other nodes of the swarm.

use std::fmt;

use async_trait::async_trait;
use skep_image::ImageId;
use skep_model::{Finding, TaskMessage};
use skep_runtime::Latest;

/// Gets images from other nodes of the swarm.
#[async_trait]
pub trait SwarmImages: fmt::Debug + Send + Sync {
    /// Gets the image, named as in a service, if another node has it and no registry does. Returns its id; none
    /// if no node has it. With `certain`, names of which only workers say that they have them do not count, since
    /// a registry may have them. Progress is reported through `progress`.
    ///
    /// # Errors
    /// Why the image did not arrive, for users.
    async fn fetch(
        &self,
        image: &str,
        certain: bool,
        progress: &Latest<TaskMessage>,
    ) -> Result<Option<ImageId>, String>;

    /// What `skep doctor` should report.
    fn findings(&self) -> Vec<Finding>;
}
