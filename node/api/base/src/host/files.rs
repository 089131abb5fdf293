//! The interface to the files of this node's containers.

use std::collections::BTreeMap;
use std::fmt::Debug;

use skep_macros::boxed_async;
use skep_rest::{FileChange, PathStat};

use super::error::HostError;
use super::streams::{Download, Upload};

/// A request to unpack an archive in a container.
#[derive(Clone, Debug, Default)]
pub struct FilesUpload {
    pub container: String,
    /// The directory for the files.
    pub path: String,
    /// Whether it is an error if a directory would replace something else, or something else a directory.
    pub keeps_kinds: bool,
    /// Whether the files belong to the container's user instead of whom the archive names.
    pub to_user: bool,
}

/// Sizes of files on a node's disk, in bytes.
#[derive(Clone, Debug, Default)]
pub struct DiskUse {
    /// What each container has written, by id.
    pub containers: BTreeMap<String, u64>,
    /// The size of each volume and the number of containers that use it, by name.
    pub volumes: BTreeMap<String, (u64, u64)>,
    /// All layers of images, each counted once.
    pub layers_bytes: u64,
}

/// A request to make an image of a container.
#[derive(Clone, Debug, Default)]
pub struct ContainerCommit {
    pub container: String,
    /// The name that the image gets, if any.
    pub name: Option<String>,
    /// A comment for the image's history.
    pub comment: String,
    /// Who made it.
    pub author: String,
    /// Dockerfile instructions that change the image's settings.
    pub changes: Vec<String>,
    /// Whether the container is paused meanwhile.
    pub pause: bool,
}

/// Copies files out of and into containers, and measures them.
#[boxed_async]
pub trait FileHost: Debug + Send + Sync {
    /// Describes what is at a path in a container.
    ///
    /// # Errors
    /// If there is no such container, or nothing is there.
    async fn container_path(&self, reference: &str, path: &str) -> Result<PathStat, HostError>;

    /// The same with an archive of it.
    ///
    /// # Errors
    /// If there is no such container, or nothing is there.
    async fn container_archive(&self, reference: &str, path: &str)
    -> Result<(PathStat, Download), HostError>;

    /// Unpacks an archive in a container.
    ///
    /// # Errors
    /// If there is no such container or directory, it is read-only, or the archive is damaged.
    async fn container_unpack(&self, upload: FilesUpload, archive: Upload) -> Result<(), HostError>;

    /// How a container's files differ from its image.
    ///
    /// # Errors
    /// If there is no such container, or its files cannot be read.
    async fn container_changes(&self, reference: &str) -> Result<Vec<FileChange>, HostError>;

    /// A container's root file system as an archive, without its volumes.
    ///
    /// # Errors
    /// If there is no such container.
    async fn container_export(&self, reference: &str) -> Result<Download, HostError>;

    /// Makes an image of a container, and returns its id.
    ///
    /// # Errors
    /// If there is no such container, or the image cannot be made.
    async fn container_commit(&self, commit: ContainerCommit) -> Result<String, HostError>;

    /// How much is on the disk. Containers and volumes are measured only if asked for, because that takes the longer the
    /// more files they have.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    async fn disk_use(&self, containers: bool, volumes: bool) -> Result<DiskUse, HostError>;
}
