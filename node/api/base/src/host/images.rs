//! The interface to this node's image store.

use std::fmt::Debug;

use skep_macros::boxed_async;
use skep_rest::{DeletedImage, ImageInspect, ImageStep, ImageSummary};

use super::error::HostError;
use super::streams::{Download, Upload};

/// The image store of this node.
#[boxed_async]
pub trait ImageHost: Debug + Send + Sync {
    /// The node's images, newest first.
    ///
    /// # Errors
    /// If the image store cannot be read.
    async fn images(&self) -> Result<Vec<ImageSummary>, HostError>;

    /// An image by name, id or unique prefix of its id.
    ///
    /// # Errors
    /// If there is none.
    async fn image(&self, reference: &str) -> Result<ImageInspect, HostError>;

    /// Adds another name to an image.
    ///
    /// # Errors
    /// If there is no such image, or the name is invalid.
    async fn image_tag(&self, source: &str, target: &str) -> Result<(), HostError>;

    /// Removes a name from an image. Removing the last name also removes the image's files.
    ///
    /// # Errors
    /// If there is no such image, or a container uses it and `force` is not set.
    async fn image_remove(&self, reference: &str, force: bool) -> Result<Vec<DeletedImage>, HostError>;

    /// Removes those of the given images, by id, that no container uses. Returns what was removed and the
    /// number of bytes freed.
    ///
    /// # Errors
    /// If files of one of them cannot be removed.
    async fn images_prune(&self, wanted: Vec<String>) -> Result<(Vec<DeletedImage>, u64), HostError>;

    /// The steps that built an image, newest first.
    ///
    /// # Errors
    /// If there is no such image.
    async fn image_history(&self, reference: &str) -> Result<Vec<ImageStep>, HostError>;

    /// Writes images to one archive that both OCI and Docker tools can read.
    ///
    /// # Errors
    /// If one of the images does not exist.
    async fn image_save(&self, references: Vec<String>) -> Result<Download, HostError>;

    /// Loads an archive of images in OCI or Docker format. Returns the names, or else ids, of the loaded
    /// images.
    ///
    /// # Errors
    /// If the archive is damaged. Nothing of it is kept then.
    async fn image_load(&self, archive: Upload) -> Result<Vec<String>, HostError>;

    /// Creates an image from a tar archive of a root file system. `changes` are Dockerfile instructions.
    /// Returns the image's id.
    ///
    /// # Errors
    /// If the archive or a change is invalid. Nothing of it is kept then.
    async fn image_import(
        &self,
        archive: Upload,
        name: Option<&str>,
        changes: &[String],
    ) -> Result<String, HostError>;

    /// Creates the image for a project file of this stack from a tar archive, and returns its id.
    ///
    /// # Errors
    /// If the archive is invalid.
    async fn files_import(&self, archive: Upload, stack: &str) -> Result<String, HostError>;
}
