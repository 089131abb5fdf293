//! Answers nodes about each other's images.

use skep_model::{FoundImage, ImageDuties, NodeId, PulledImage};

use super::Dispatcher;
use crate::images::{ImageCatalogue, Report, SwarmSnapshot};

impl Dispatcher {
    /// Notes which images a node has, and returns what it should do about their copies.
    pub(crate) fn images_reported(
        &self,
        node: NodeId,
        report: Report,
        pulled: &[PulledImage],
        unfit: &[NodeId],
    ) -> ImageDuties {
        self.with_images(|images, now| {
            let mut duties = images.report(node, report, unfit, now);
            images.report_pulled(node, pulled, unfit, now, &mut duties);
            duties
        })
    }

    /// Finds the nodes from which `node` can get a service's image in place of its registry.
    pub(crate) fn find_pulled_image(&self, node: NodeId, image: &str) -> FoundImage {
        self.with_images(|images, now| images.find_pulled(node, image, now))
    }

    /// The ids of a node's images from registries for which the swarm does not rely on it.
    pub(crate) fn spare_images(&self, node: NodeId) -> Vec<String> {
        self.with_images(|images, now| images.spare(node, now))
    }

    /// Finds the nodes with an image, which is given by its id or canonical name.
    pub(crate) fn find_image(&self, image: &str) -> FoundImage {
        self.with_images(|images, now| images.find(image, now))
    }

    pub(super) fn with_images<T>(&self, read: impl FnOnce(&ImageCatalogue, SwarmSnapshot<'_>) -> T) -> T {
        let (view, connected) = (self.writer.view(), self.sessions.nodes());
        let used = self.images.used(&view);
        let time = self.env.uptime();
        read(&self.images, SwarmSnapshot { view: &view, connected: &connected, used: &used, time })
    }
}
