//! Answers nodes about images that no registry has.

use skep_model::{FoundImage, ImageDuties, NodeId};

use super::Dispatcher;
use crate::images::{ImageCatalogue, Report, SwarmSnapshot};

impl Dispatcher {
    /// Notes which images a node has, and returns what it should do about their copies.
    pub(crate) fn images_reported(&self, node: NodeId, report: Report, unfit: &[NodeId]) -> ImageDuties {
        self.with_images(|images, now| images.report(node, report, unfit, now))
    }

    /// Finds the nodes with an image, which is given by its id or canonical name.
    pub(crate) fn find_image(&self, image: &str) -> FoundImage {
        self.with_images(|images, now| images.find(image, now))
    }

    pub(super) fn with_images<T>(&self, read: impl FnOnce(&ImageCatalogue, SwarmSnapshot<'_>) -> T) -> T {
        let (view, connected) = (self.writer.view(), self.sessions.nodes());
        let (used, time) = (self.named_images(), self.env.uptime());
        read(&self.images, SwarmSnapshot { view: &view, connected: &connected, used: &used, time })
    }
}
