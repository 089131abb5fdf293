//! An image's description.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// The digest of an image's configuration: `sha256:` and 64 hexadecimal digits.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ImageId(pub(crate) String);

impl fmt::Display for ImageId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0)
    }
}

impl ImageId {
    /// The digits without `sha256:`.
    pub fn digits(&self) -> &str {
        self.0.strip_prefix("sha256:").unwrap_or(&self.0)
    }
}

/// One image.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Image {
    pub id: ImageId,
    /// Its names, in canonical form.
    pub references: Vec<String>,
    /// The registry manifests of this image: `docker.io/library/nginx@sha256:...`.
    #[serde(default)]
    pub repository_digests: Vec<String>,
    /// The tags that it has on the node from which it was copied. They find no image here, because another node must
    /// not be able to replace what a tag stands for.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub copy_of: Vec<String>,
    /// When it was created, in RFC 3339 format.
    pub created: String,
    /// Total size of its layers in bytes, unpacked.
    pub size_bytes: u64,
    /// How a container of it runs.
    pub config: Config,
    /// The architecture, in Docker's notation: `amd64`.
    pub architecture: String,
    /// The operating system, in Docker's notation: `linux`.
    #[serde(default)]
    pub os: String,
    /// Its layers, the lowest first, as the names of their directories.
    pub layers: Vec<String>,
    /// Size of each layer in bytes, unpacked.
    #[serde(default)]
    pub layer_bytes: Vec<u64>,
    /// Whether it is here only for a release, and may go when none needs it. Not once a user has tagged, loaded or pulled it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub for_release: bool,
}

/// How a container of an image runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Config {
    /// `user[:group]`; root when empty.
    pub user: String,
    /// `NAME=value`.
    pub env: Vec<String>,
    /// The program and its fixed arguments.
    pub entrypoint: Vec<String>,
    /// Default arguments, or the program if there is no entrypoint.
    pub cmd: Vec<String>,
    /// The working directory of the process.
    pub working_dir: String,
    /// The ports that its program uses: `80/tcp`.
    pub exposed_ports: Vec<String>,
    /// Directories whose content should outlive the container: each gets a volume.
    #[serde(default)]
    pub volumes: Vec<String>,
    pub labels: BTreeMap<String, String>,
    /// The signal that asks it to stop.
    pub stop_signal: Option<String>,
    /// Its health check.
    #[serde(default)]
    pub healthcheck: Option<Healthcheck>,
}

/// An image's health check in the format of the image's configuration (Docker's extension of the OCI format).
/// Times are in nanoseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Healthcheck {
    /// `NONE`, `CMD` with a program and its arguments, or `CMD-SHELL` with a command line.
    pub test: Option<Vec<String>>,
    /// Time between two checks.
    #[serde(skip_serializing_if = "is_zero")]
    pub interval: u64,
    /// Time limit of a check.
    #[serde(skip_serializing_if = "is_zero")]
    pub timeout: u64,
    /// Time after the start in which failures do not count.
    #[serde(skip_serializing_if = "is_zero")]
    pub start_period: u64,
    /// Time between two checks during that period.
    #[serde(skip_serializing_if = "is_zero")]
    pub start_interval: u64,
    /// Number of consecutive failures that make the container unhealthy.
    #[serde(skip_serializing_if = "is_zero")]
    pub retries: u32,
}

fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}
