//! A container's mount as it is recorded.

use serde::{Deserialize, Serialize};

/// A mount of a container, for display and to find the users of a volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredMount {
    /// `bind`, `volume`, `tmpfs` or `image`.
    pub kind: String,
    /// The volume's name; empty for other kinds.
    pub name: String,
    /// The path on the host, if there is one, or the image's name; else empty.
    pub source: String,
    /// The part of the volume that is mounted; empty for all of it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub subpath: String,
    /// The path in the container.
    pub target: String,
    /// True if the container may not write.
    pub read_only: bool,
    /// Mount propagation; only for bind mounts.
    pub propagation: String,
    /// True for a volume that is removed with the container.
    pub anonymous: bool,
    /// True for a bind mount whose source is created as a directory if it is missing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub created: bool,
    /// The id of the image that is mounted, or of which the volume is a writable copy; otherwise empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub image_id: String,
}

impl StoredMount {
    /// The name of its volume, or of the one that stands for its source if that is a path with data.
    pub(crate) fn volume(&self) -> Option<String> {
        match self.kind.as_str() {
            "bind" => Some(skep_model::directory_volume(&self.source)),
            _ => Some(self.name.clone()).filter(|name| !name.is_empty()),
        }
    }
}
