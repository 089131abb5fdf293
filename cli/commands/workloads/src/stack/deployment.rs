//! What is to be deployed, and how.

use std::time::Duration;

use clap::ValueEnum;
use skep_compose::{HostPath, StackBuild};
use skep_model::{ServiceSpec, StackSpec};

use super::project_files::ProjectDirectory;
use super::{PullRules, ReleaseFlags};

/// When to ask a registry for the digest of an image's tag.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ResolveImage {
    /// On every deploy.
    #[default]
    Always,
    /// Only if the image's name in the file has changed.
    Changed,
    /// Never.
    Never,
}

/// A stack to deploy, with the options for it.
#[derive(Debug)]
pub struct Deployment {
    pub(crate) spec: StackSpec,
    /// The images to build first.
    pub(crate) builds: Vec<StackBuild>,
    /// The directories to create on this host.
    pub(crate) host_paths: Vec<HostPath>,
    /// Set for `skep up`.
    pub(crate) project: Option<ProjectFacts>,
    pub(crate) prune: bool,
    pub(crate) detach: bool,
    /// Whether the wait ends when only first health checks fail.
    pub(crate) allows_unhealthy: bool,
    pub(crate) quiet: bool,
    /// None if the user has set none.
    pub(crate) timeout: Option<Duration>,
    /// Whether to print newly published ports.
    pub(crate) announce: bool,
    /// Whether to print the URLs of the stack as soon as they answer.
    pub(crate) prints_addresses: bool,
    /// When to ask registries for the images' digests.
    pub(crate) resolve_image: ResolveImage,
    /// Whether to send the user's registry logins to the nodes.
    pub(crate) with_registry_auth: bool,
    pub(crate) release: ReleaseFlags,
    pub(crate) selection: Selection,
}

/// What the files of a project and the command line say beside the specs.
#[derive(Debug)]
pub(crate) struct ProjectFacts {
    /// None if that would be all of the host's.
    pub(crate) directory: Option<ProjectDirectory>,
    pub(crate) pull_rules: PullRules,
    /// The full names of the services that have no restart policy.
    pub(crate) without_restart: Vec<String>,
    /// The stack that its directory would name, if the files or variables name another one.
    pub(crate) default_stack: Option<String>,
}

/// How a deployment treats single services. All names are full names.
#[derive(Debug, Default)]
pub(crate) struct Selection {
    /// All that are in the file.
    pub(crate) declared: Vec<ServiceSpec>,
    /// Those that are in the file, but not part of this deployment.
    pub(crate) left_out: Vec<String>,
    /// Those whose tasks are replaced even if nothing has changed.
    pub(crate) recreate: Vec<String>,
    /// Those whose numbers of replicas are not the file's.
    pub(crate) scaled: Vec<String>,
}
