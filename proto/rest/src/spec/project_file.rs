//! The project files of a container's spec. Docker's API does not have them.

use serde::{Deserialize, Serialize};
use skep_model as model;

use crate::Unsupported;

/// See [`model::ProjectFile`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ProjectFile {
    pub target: String,
    pub source: String,
    #[serde(rename = "NodeID", skip_serializing_if = "Option::is_none")]
    pub node_id: Option<String>,
    pub image: String,
    pub digest: String,
    pub modified: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writable: Option<bool>,
}

impl From<&model::ProjectFile> for ProjectFile {
    fn from(file: &model::ProjectFile) -> Self {
        let model::ProjectFile { target, source, node, image, digest, modified, writable } = file.clone();
        Self { target, source, node_id: node.map(|id| id.to_string()), image, digest, modified, writable }
    }
}

impl TryFrom<ProjectFile> for model::ProjectFile {
    type Error = Unsupported;

    fn try_from(file: ProjectFile) -> Result<Self, Unsupported> {
        let ProjectFile { target, source, node_id, image, digest, modified, writable } = file;
        let node = node_id.map(|id| id.parse::<model::NodeId>()).transpose();
        let node = node.map_err(|error| Unsupported::value("ProjectFiles.NodeID", error))?;
        Ok(Self { target, source, node, image, digest, modified, writable })
    }
}
