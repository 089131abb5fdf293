//! How much disk space a node's images, containers and volumes use.

use serde::{Deserialize, Serialize};

use crate::{ContainerSummary, ImageSummary, Volume};

/// The answer to `GET /system/df`. What was not asked for is left out.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DiskUsage {
    /// Bytes of all layers of images, each counted once.
    pub layers_size: u64,
    pub images: Option<Vec<ImageSummary>>,
    /// The containers, with their sizes.
    pub containers: Option<Vec<ContainerSummary>>,
    /// The volumes, with their sizes.
    pub volumes: Option<Vec<Volume>>,
    /// Layers that are kept for later builds.
    pub build_cache: Option<Vec<BuildCacheEntry>>,
    /// None if the node keeps no logs now. Docker's API does not have this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept_logs: Option<KeptLogsUsage>,
}

/// The logs that a node keeps after their rotation or the removal of their tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct KeptLogsUsage {
    /// The number of services that they are from.
    pub services: usize,
    /// In bytes.
    pub size: u64,
}

/// A layer that is kept for later builds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BuildCacheEntry {
    #[serde(rename = "ID")]
    pub id: String,
    /// `regular`.
    #[serde(rename = "Type")]
    pub kind: String,
    /// What made it.
    pub description: String,
    /// Whether a container uses it.
    pub in_use: bool,
    /// Whether an image has the same layer.
    pub shared: bool,
    /// Its size in bytes.
    pub size: u64,
    /// When it was made, RFC 3339.
    pub created_at: String,
    /// Not counted.
    pub usage_count: u64,
}
