//! The interface to this node's volumes.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::path::PathBuf;

use skep_macros::boxed_async;
use skep_rest::{Volume, VolumeCreate};

use super::error::HostError;

/// The volumes of this node.
#[boxed_async]
pub trait VolumeHost: Debug + Send + Sync {
    /// The node's volumes, sorted by name, each with whether a container uses it.
    async fn volumes(&self) -> Vec<(Volume, bool)>;

    /// Creates a volume, or returns the existing one with this name.
    ///
    /// # Errors
    /// If the name or an option is invalid, a volume with this name has other options, or this node has no
    /// engine.
    async fn volume_create(&self, request: VolumeCreate) -> Result<Volume, HostError>;

    /// Removes a volume and its data.
    ///
    /// # Errors
    /// If there is no such volume and `force` is not set, or a container uses it.
    async fn volume_remove(&self, name: &str, force: bool) -> Result<(), HostError>;

    /// Gives a volume another name.
    ///
    /// # Errors
    /// If there is no such volume, the name is taken, or a container needs it.
    async fn volume_rename(&self, name: &str, new: &str) -> Result<(), HostError>;

    /// Removes those of the given volumes that no container uses. Returns their names and the number of bytes
    /// freed.
    ///
    /// # Errors
    /// If one of them cannot be removed completely.
    async fn volumes_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError>;

    /// The names of the volumes that services need, running or not.
    ///
    /// # Errors
    /// If the node is in a swarm and no manager answers.
    async fn volumes_needed(&self) -> Result<BTreeSet<String>, HostError>;

    /// Whether the volume holds the data of a service, running or not.
    ///
    /// # Errors
    /// As for [`Self::volumes_needed`].
    async fn volume_has_service(&self, name: &str) -> Result<bool, HostError>;

    /// Those of the paths that lead to a volume's directory by a link, or because that was renamed. Each has the volume's path.
    async fn directories_reached_by(&self, paths: Vec<PathBuf>) -> Vec<(PathBuf, String)>;
}
