//! Opens a container's files.

use std::path::PathBuf;
use std::sync::Arc;

use skep_keeper::FailureKind;
use skep_keeper::config::{Bind, Mount, RootFs};
use skep_keeper::runtime::FileView;
use skep_runtime::Env;

use crate::containers::creation::mount_sources::MountSources;
use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::store::directory::Directories;
use crate::containers::store::records::ContainerStore;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::images::Images;

/// Reads and writes the files of containers, whether they run or not.
#[derive(Debug)]
pub struct ContainerFiles {
    pub(super) env: Env,
    pub(super) images: Arc<Images>,
    pub(super) table: Arc<ContainerTable>,
    pub(super) directories: Arc<Directories>,
    pub(super) store: Arc<ContainerStore>,
    pub(super) mount_sources: Arc<MountSources>,
}

impl ContainerFiles {
    pub(crate) fn new(shared: &Dependencies, mount_sources: &Arc<MountSources>) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            images: shared.images.clone(),
            table: shared.table.clone(),
            directories: shared.directories.clone(),
            store: shared.store.clone(),
            mount_sources: mount_sources.clone(),
        })
    }

    /// A container's files to read. Blocks.
    pub(crate) fn readable(&self, container: &Container) -> Result<FileView, EngineError> {
        if let Some(view) = running(container, true) {
            return Ok(view);
        }
        self.mount_sources.prepare(&container.info)?;
        let (rootfs, mounts) = self.layout(&container.info)?;
        FileView::readable(&rootfs, &mounts).map_err(refused)
    }

    /// A container's files to change. One that does not run must not be started meanwhile. Blocks.
    pub(crate) fn writable(&self, container: &Container) -> Result<FileView, EngineError> {
        if let Some(view) = running(container, true) {
            return Ok(view);
        }
        self.mount_sources.prepare(&container.info)?;
        let (rootfs, mounts) = self.layout(&container.info)?;
        FileView::writable(&rootfs, &mounts).map_err(refused)
    }

    /// A container's root file system without what is mounted in it. Blocks.
    pub(crate) fn root_alone(&self, container: &Container) -> Result<FileView, EngineError> {
        if let Some(view) = running(container, false) {
            return Ok(view);
        }
        FileView::readable(&self.layout(&container.info)?.0, &[]).map_err(refused)
    }

    /// The files of a container's image. Blocks.
    pub(crate) fn image_files(&self, container: &Container) -> Result<FileView, EngineError> {
        let (RootFs { lower, work, .. }, _) = self.layout(&container.info)?;
        let mut layers = lower.into_iter();
        let upper =
            layers.next().ok_or_else(|| EngineError::State("the container's image has no layers".into()))?;
        let rootfs = RootFs { lower: layers.collect(), upper, work, readonly: true };
        FileView::readable(&rootfs, &[]).map_err(refused)
    }

    /// A container's layers and mounts.
    fn layout(&self, info: &ContainerInfo) -> Result<(RootFs, Vec<Mount>), EngineError> {
        if let Some(standalone) = &info.standalone {
            return Ok((standalone.config.rootfs.clone(), standalone.config.mounts.clone()));
        }
        let directory = self.directories.of(&info.id);
        let rootfs = RootFs {
            lower: self.images.store.layers(&self.images.store.find(&info.image_id)?),
            upper: directory.path("upper"),
            work: directory.path("work"),
            readonly: false,
        };
        let of_node = info.mounts.iter().filter(|mount| !mount.source.is_empty());
        let mounts = of_node.map(|mount| {
            let source = if mount.kind == "image" {
                // The image of a project file has one layer.
                self.images.store.layers(&self.images.store.find(&mount.image_id)?).pop().unwrap_or_default()
            } else {
                PathBuf::from(&mount.source)
            };
            let bind = Bind::new(source, PathBuf::from(&mount.target));
            Ok(Mount::Bind(Bind { readonly: mount.read_only, within: PathBuf::from(&mount.subpath), ..bind }))
        });
        Ok((rootfs, mounts.collect::<Result<_, EngineError>>()?))
    }
}

/// The files of a container that has a process; none if it has just ended.
fn running(container: &Container, mounts: bool) -> Option<FileView> {
    FileView::of_process(container.state.get().pid?, &container.info.id, mounts).ok()
}

fn refused(failure: skep_keeper::Failure) -> EngineError {
    match failure.kind {
        FailureKind::MountSource => EngineError::State(failure.message),
        _ => skep_keeper::Error::from(failure).into(),
    }
}
