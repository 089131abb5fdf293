//! Gets the copies of a task's project files, and mounts them.

use std::path::{Path, PathBuf};

use skep_image::Image;
use skep_model::{ImageMount, ProjectFile, TaskAssignment, TaskMessage};
use skep_runtime::Latest;

use crate::containers::Containers;
use crate::containers::creation::PreparedContainer;
use crate::containers::standalone::mount_image;
use crate::error::EngineError;
use crate::images::ImageSearch;
use crate::images::Images;

/// The mounts, each with its image and the layers of that.
pub(super) struct ProjectFileCopies(Vec<(ImageMount, (Image, Vec<PathBuf>))>);

impl ProjectFileCopies {
    /// Finds the images on this node or on others. No registry is asked.
    pub(super) async fn obtain(
        images: &Images,
        task: &TaskAssignment,
        progress: &Latest<TaskMessage>,
    ) -> Result<Self, EngineError> {
        let files = task.spec.task.container.project_files.iter();
        let mut copies = Vec::new();
        for file in files.filter(|file| task.data.copies.contains(&file.target)) {
            let found = match images.find(&file.image).await {
                Ok(image) => Some(image),
                Err(_) => images.image_of_swarm(&file.image, ImageSearch::Certain, progress).await?,
            };
            let image = found.ok_or_else(|| {
                EngineError::State(format!(
                    "no node has the copy of {}: \"skep up\" sends it again",
                    file.source
                ))
            })?;
            let layers = images.layers(&image).await?;
            let subpath = ProjectFile::CONTENT.into();
            let mount = ImageMount { image: file.image.clone(), subpath, target: file.target.clone() };
            copies.push((mount, (image, layers)));
        }
        Ok(Self(copies))
    }

    /// Whether a copy takes the place of what would be mounted at this path.
    pub(super) fn cover(&self, target: &str) -> bool {
        self.0.iter().any(|(mount, _)| Path::new(&mount.target) == Path::new("/").join(target))
    }

    pub(super) fn mount_in(
        self,
        mut container: PreparedContainer,
        containers: &Containers,
    ) -> PreparedContainer {
        let directory = containers.directories.of(&container.info.id);
        self.0.into_iter().for_each(|(mount, image)| mount_image(&mut container, &directory, &mount, image));
        container
    }
}
