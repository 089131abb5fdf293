//! What only the client knows about a project of `skep up`. The managers decide what follows from it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{ProjectFile, ServiceSpec};

/// The `Project` of a deployment. All names are full names.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackProject {
    /// Its absolute path on the client.
    pub directory: String,
    /// The mounts of relative paths that are not sent as configuration. The specs have them with the client's absolute paths.
    pub paths: Vec<ProjectPath>,
    /// The services of the file that are not part of this deployment.
    pub other_services: Vec<ServiceSpec>,
    /// The services for which the file has no restart policy.
    pub without_restart: Vec<String>,
    /// The stack that its directory would name, if the files or variables name another one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default_stack: Option<String>,
    /// By the names of services. The specs have the newest digests of these tags.
    pub tags: BTreeMap<String, ServiceTags>,
    /// Whether an image is refused unless its service has had it, or the node has it.
    pub refuses_new_images: bool,
}

/// A relative path that a service mounts, and what the client has there.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ProjectPath {
    pub service: String,
    /// The path in the container.
    pub target: String,
    /// The way from the project's directory, such as `data` or `../media`.
    pub relative: String,
    pub has_content: bool,
    /// Whether some service may write there.
    pub has_writer: bool,
    pub is_file: bool,
    pub mode: u32,
    #[serde(rename = "UID")]
    pub uid: u32,
    #[serde(rename = "GID")]
    pub gid: u32,
    /// For the input of a migration, which gets this unless the path has a place with its files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copy: Option<ProjectFile>,
    /// Why such an input has no copy.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub copy_error: String,
}

/// The tags that a registry has resolved for a service, and what the user has said about them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceTags {
    /// As the file has it; empty unless a registry has resolved it.
    pub image: String,
    /// The same for each `pre_start` step.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<String>,
    /// `always`, `missing` or `never`; empty if the user has not said.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub policy: String,
    /// The digest that `skep pull` has asked for.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub pulled: String,
}
