//! Gets the copies of a task's project files, and mounts them.

use std::path::{Path, PathBuf};

use skep_image::Image;
use skep_model::{
    ContainerSpec, ImageMount, Mount, MountKind, ProjectFile, TaskAssignment, TaskMessage, VolumeMount,
};
use skep_runtime::Latest;

use crate::containers::Containers;
use crate::containers::creation::PreparedContainer;
use crate::containers::standalone::mount_image;
use crate::error::EngineError;
use crate::images::ImageSearch;
use crate::images::Images;
use crate::volume_data::CopySources;
use crate::volumes::CopySource;

#[derive(Default)]
pub(super) struct ProjectFileCopies {
    /// These are mounts of their images. Each has its image and the layers of that.
    read_only: Vec<(ImageMount, (Image, Vec<PathBuf>))>,
    /// These are anonymous volumes, so that what a task writes there is kept like any other data.
    pub(super) writable: CopySources,
}

impl ProjectFileCopies {
    /// Finds the images on this node or on others. No registry is asked.
    pub(super) async fn obtain(
        images: &Images,
        task: &TaskAssignment,
        progress: &Latest<TaskMessage>,
    ) -> Result<Self, EngineError> {
        let (container, mut copies) = (&task.spec.task.container, Self::default());
        for file in &container.project_files {
            if !task.data.copies.contains(&file.target) && !has_lost_original(container, file).await {
                continue;
            }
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
            if container.may_write_copy(file) {
                let layer = layers
                    .last()
                    .cloned()
                    .ok_or_else(|| EngineError::State(format!("the copy of {} has no files", file.source)))?;
                copies
                    .writable
                    .insert(file.target.clone(), CopySource { image_id: image.id.to_string(), layer });
                continue;
            }
            let subpath = ProjectFile::CONTENT.into();
            let mount = ImageMount { image: file.image.clone(), subpath, target: file.target.clone() };
            copies.read_only.push((mount, (image, layers)));
        }
        Ok(copies)
    }

    /// Adds the volumes for the writable copies.
    pub(super) fn add_volumes(&self, mut spec: ContainerSpec) -> ContainerSpec {
        spec.mounts.retain(|mount| self.read_only.iter().all(|(copy, _)| copy.target != mount.target));
        for target in self.writable.keys() {
            let volume = VolumeMount { subpath: ProjectFile::CONTENT.into(), ..VolumeMount::default() };
            spec.mounts.push(Mount {
                target: target.clone(),
                kind: MountKind::Volume(volume),
                read_only: false,
            });
        }
        spec
    }

    /// Whether a read-only copy takes the place of what would be mounted at this path.
    pub(super) fn cover(&self, target: &str) -> bool {
        self.read_only.iter().any(|(mount, _)| Path::new(&mount.target) == Path::new("/").join(target))
    }

    pub(super) fn mount_in(
        self,
        mut container: PreparedContainer,
        containers: &Containers,
    ) -> PreparedContainer {
        let directory = containers.directories.of(&container.info.id);
        for mount in &mut container.info.mounts {
            if let Some(source) = self.writable.get(&mount.target) {
                mount.image_id.clone_from(&source.image_id);
            }
        }
        for (mount, image) in self.read_only {
            mount_image(&mut container, &directory, &mount, image);
        }
        container
    }
}

/// A release needs no checkout: pipelines delete theirs. A writable original gets no copy in its place, because that would lack what
/// tasks have written.
async fn has_lost_original(container: &ContainerSpec, file: &ProjectFile) -> bool {
    let is_mounted = container.mounts.iter().any(|mount| mount.read_only && file.is_copy_of(mount));
    is_mounted && matches!(tokio::fs::try_exists(&file.source).await, Ok(false))
}
