//! What nodes have at paths of their hosts. Docker's API has no such calls.

use serde::{Deserialize, Serialize};

/// An entry of the answer to `POST /stacks/{name}/paths`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackPath {
    pub path: String,
    /// Whether the caller may mount it in this stack. Otherwise no node was asked.
    pub allowed: bool,
    /// The nodes that have it, or cannot tell.
    pub hostnames: Vec<String>,
}

/// An entry of the answer to `GET /system/paths`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodePath {
    pub exists: bool,
    /// Whether it is a regular file.
    pub is_file: bool,
    /// The digest that it would have as a project file; empty if that was not asked for, or it cannot be read.
    pub digest: String,
    /// The number of its file system, or 0 for that of the node's volumes. None if it is missing or on a file server.
    pub disk: Option<u64>,
}
