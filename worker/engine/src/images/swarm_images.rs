//! Images that no registry has, but other nodes of the swarm.

use std::fmt;

use async_trait::async_trait;
use skep_image::{Image, ImageId};
use skep_model::Finding;
use skep_runtime::Latest;

use super::Images;
use crate::error::EngineError;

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
        progress: &Latest<String>,
    ) -> Result<Option<ImageId>, String>;

    /// What `skep doctor` should report.
    fn findings(&self) -> Vec<Finding>;
}

impl Images {
    /// Sets from where the engine gets images that no registry has; none outside a swarm.
    pub fn set_swarm_images(&self, source: Option<std::sync::Arc<dyn SwarmImages>>) {
        self.swarm.set(source);
    }

    /// Gets an image from other nodes; none if no other node has it. See [`SwarmImages::fetch`].
    pub(crate) async fn image_of_swarm(
        &self,
        name: &str,
        certain: bool,
        progress: &Latest<String>,
    ) -> Result<Option<Image>, EngineError> {
        let Some(source) = self.swarm.get() else { return Ok(None) };
        let fetched = source.fetch(name, certain, progress).await;
        match fetched.map_err(|reason| EngineError::Fetch { image: name.to_owned(), reason })? {
            Some(id) => self.find(&id.to_string()).await.map(Some),
            None => Ok(None),
        }
    }
}
