//! Answers about images: the list, the details of one, its history, and removals.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// An entry of `GET /images/json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ImageSummary {
    /// Its id, `sha256:...`.
    pub id: String,
    /// Always empty.
    pub parent_id: String,
    /// `name:tag`, each.
    pub repo_tags: Vec<String>,
    /// `name@digest`, each.
    pub repo_digests: Vec<String>,
    /// When it was created, in seconds since the epoch.
    pub created: i64,
    /// The same in nanoseconds, for comparing images. Not part of the API.
    #[serde(skip)]
    pub created_ns: u64,
    /// Size in bytes, with unpacked layers.
    pub size: u64,
    /// Bytes of the layers shared with other images; -1 if not requested.
    pub shared_size: i64,
    /// Number of containers of this image on the node; -1 if not counted.
    pub containers: i64,
    pub labels: Option<BTreeMap<String, String>>,
}

/// The answer to `GET /images/{name}/json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ImageInspect {
    /// Its id, `sha256:...`.
    pub id: String,
    /// `name:tag`, each.
    pub repo_tags: Vec<String>,
    /// `name@digest`, each.
    pub repo_digests: Vec<String>,
    /// Always empty.
    pub parent: String,
    /// A comment by its author.
    pub comment: String,
    /// When it was created.
    pub created: String,
    pub author: String,
    /// The defaults for its containers.
    pub config: ImageConfig,
    /// `amd64`, `arm64`.
    pub architecture: String,
    /// The version of the machine type, e.g. `v7`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub variant: String,
    /// `linux`.
    pub os: String,
    /// Size in bytes, with unpacked layers.
    pub size: u64,
    /// `{"Type": "layers", "Layers": [...]}`.
    #[serde(rename = "RootFS")]
    pub root_fs: Value,
}

/// An image's defaults for its containers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ImageConfig {
    /// `user[:group]`.
    pub user: String,
    /// `NAME=value`.
    pub env: Option<Vec<String>>,
    pub entrypoint: Option<Vec<String>>,
    /// The command.
    pub cmd: Option<Vec<String>>,
    /// The working directory.
    pub working_dir: String,
    /// Ports that its program listens on, e.g. `80/tcp`.
    pub exposed_ports: Option<BTreeMap<String, Value>>,
    /// Directories that get a volume each.
    pub volumes: Option<BTreeMap<String, Value>>,
    pub labels: Option<BTreeMap<String, String>>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub stop_signal: String,
    /// The health check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub healthcheck: Option<Value>,
    /// The shell that runs commands given as a single line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shell: Option<Vec<String>>,
    /// Instructions for images that are built from this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on_build: Option<Vec<String>>,
}

/// An entry of `GET /images/{name}/history`: one build step of the image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ImageStep {
    /// The image's id for the last step, and `<missing>` for the others.
    pub id: String,
    /// When it was made, in seconds since the epoch.
    pub created: i64,
    /// The instruction.
    pub created_by: String,
    /// The image's names, only for the last step.
    pub tags: Option<Vec<String>>,
    /// Size in bytes of the layer that it added, unpacked.
    pub size: u64,
    /// A comment by its author.
    pub comment: String,
}

/// The answer to `POST /images/prune`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ImagesPruned {
    /// The removed names and images.
    pub images_deleted: Option<Vec<DeletedImage>>,
    /// Number of bytes freed.
    pub space_reclaimed: u64,
}

/// The answer to `POST /build/prune`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BuildPruned {
    /// The names of what was removed.
    pub caches_deleted: Option<Vec<String>>,
    /// Number of bytes freed.
    pub space_reclaimed: u64,
}

/// An entry of the answer to `DELETE /images/{name}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DeletedImage {
    /// A removed name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub untagged: Option<String>,
    /// A removed image or layer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted: Option<String>,
}

/// One line of the progress stream of a load or import.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ProgressLine {
    /// Text for users, including the line end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<String>,
    /// What is being done.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<String>,
    /// The image that a build made.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aux: Option<BuiltImage>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The same error in the field where Docker's clients look for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_detail: Option<ErrorDetail>,
}

impl ProgressLine {
    /// The last line of a failed stream.
    pub fn failed(message: impl Into<String>) -> Self {
        let message = message.into();
        let error_detail = Some(ErrorDetail { message: message.clone() });
        Self { error: Some(message), error_detail, ..Self::default() }
    }
}

/// The image that a build made.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct BuiltImage {
    #[serde(rename = "ID")]
    pub id: String,
}

/// The error in a stream.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ErrorDetail {
    /// What failed, on what, why, and what to do.
    pub message: String,
}

#[cfg(test)]
mod tests {
    use super::ProgressLine;

    #[test]
    fn a_failure_stands_in_both_places() {
        let line = serde_json::to_string(&ProgressLine::failed("no")).unwrap();
        assert_eq!(line, r#"{"error":"no","errorDetail":{"message":"no"}}"#);
    }
}
