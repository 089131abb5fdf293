//! What to build, and what came of it.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::PathBuf;
use std::sync::Arc;

use skep_dockerfile::Network;

use crate::{Base, BuildError, FileDigests, Keyring};

/// What to build.
#[derive(Debug, Clone, Default)]
pub struct BuildRequest {
    /// A directory with the files that the build may copy. It must not change while the build runs.
    pub context: PathBuf,
    /// What earlier builds have read of these files. This one adds to it.
    pub context_digests: FileDigests,
    /// The text of the Dockerfile.
    pub dockerfile: String,
    /// The rules for files that are left out, in place of the `.dockerignore` of the context.
    pub ignore: Option<String>,
    /// The stage to build, by name or index; without it, the last.
    pub target: Option<String>,
    /// The build arguments. One without a value keeps the default of the Dockerfile.
    pub args: BTreeMap<String, Option<String>>,
    /// More labels for the image.
    pub labels: BTreeMap<String, String>,
    /// The names that the image gets.
    pub names: Vec<String>,
    /// Whether all steps run, even if an earlier build did the same.
    pub no_cache: bool,
    /// Images whose steps count as earlier builds.
    pub cache_from: Vec<String>,
    /// Whether the image records its steps, so that it can be in `cache_from`.
    pub inline_cache: bool,
    /// The image that a service runs under one of these names. It is the result if it was built from the same inputs.
    pub deployed: Option<Base>,
    /// What takes the place of the images and stages with these names.
    pub contexts: BTreeMap<String, NamedContext>,
    /// Whether base images are pulled even if this node has them.
    pub pull: bool,
    /// Where secrets come from.
    pub keyring: Option<Arc<dyn Keyring>>,
    /// The network of commands that ask for no other.
    pub network: Network,
    /// More lines for the `/etc/hosts` of commands, each `NAME:ADDRESS`.
    pub extra_hosts: Vec<String>,
    /// The platform of this node.
    pub platform: Platform,
}

/// An additional build context.
#[derive(Debug, Clone)]
pub enum NamedContext {
    Image(String),
    Directory(PathBuf),
}

/// A platform, in the words of OCI.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Platform {
    /// Such as `linux`.
    pub os: String,
    /// Such as `amd64` or `arm64`.
    pub architecture: String,
    /// Such as `v7`.
    pub variant: Option<String>,
}

impl Platform {
    /// Checks a platform that a user asks for, such as `linux/arm64/v8`. An empty text asks for none.
    ///
    /// # Errors
    ///
    /// If it is another one.
    pub fn check(&self, wanted: &str) -> Result<(), BuildError> {
        let text = wanted.to_lowercase().replace("x86_64", "amd64").replace("aarch64", "arm64");
        let mut parts = text.split('/').filter(|part| *part != self.os && !part.is_empty());
        if parts.next().is_none_or(|architecture| architecture == self.architecture) && !text.contains(',') {
            return Ok(());
        }
        let Self { os, architecture, .. } = self;
        Err(BuildError::Refused(format!("this node builds only for {os}/{architecture}, not for {wanted}")))
    }
}

impl Default for Platform {
    /// What this program was compiled for.
    fn default() -> Self {
        let architecture = match std::env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            "x86" => "386",
            other => other,
        };
        Self { os: "linux".to_owned(), architecture: architecture.to_owned(), variant: None }
    }
}

/// An image that was built.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Built {
    pub id: String,
    /// What works, but is probably not meant so.
    pub warnings: Vec<String>,
}
