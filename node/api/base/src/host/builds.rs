//! The interface to image builds behind the API.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;

use futures::stream::BoxStream;
use skep_macros::boxed_async;
use skep_rest::AuthConfig;
use tokio::net::UnixStream;

use super::error::HostError;
use super::streams::Upload;

/// The progress of a build. The last event is `Built` or `Failed`.
pub type BuildEvents = BoxStream<'static, BuildEvent>;

/// Something that happened in a build. Steps are numbered from 1, and several may run at a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BuildEvent {
    /// A step began.
    Started {
        step: usize,
        /// Such as `[build 2/5] RUN make`.
        name: String,
    },
    /// The result of an earlier build is used. `Finished` follows.
    Cached { step: usize },
    /// A step wrote a line.
    Line {
        step: usize,
        /// Whether it went to the standard error.
        is_error: bool,
        /// The line, without its end.
        text: String,
    },
    /// A step ended well.
    Finished { step: usize },
    /// Something works, but is probably not meant so.
    Warning(String),
    /// The image with this id was built.
    Built(String),
    /// The build failed, for this reason.
    Failed(String),
}

/// A Dockerfile that does not come with the context.
#[derive(Clone, Debug)]
pub struct BuildFile {
    /// Its content.
    pub dockerfile: Vec<u8>,
    /// The content of its `.dockerignore` file; empty if it has none.
    pub ignore: Vec<u8>,
}

/// The secrets, logins, SSH agents and directories that a client has for a build.
#[boxed_async]
pub trait BuildKeys: Send + Sync {
    /// The secret with this id.
    async fn secret(&self, id: &str) -> Option<Vec<u8>>;

    /// The login for a registry, such as `docker.io`.
    async fn login(&self, registry: &str) -> Option<AuthConfig>;

    /// Whether it has an SSH agent with this id.
    async fn has_agent(&self, id: &str) -> bool;

    /// Connects a command to that agent, until one of them ends.
    async fn forward_agent(&self, id: &str, command: UnixStream) -> std::io::Result<()>;

    /// One of its directories as an archive.
    async fn directory(&self, _name: &str) -> Result<Upload, String> {
        Err("the client has no session".into())
    }
}

/// A request to build an image.
#[derive(Clone, Default)]
pub struct ImageBuild {
    /// The names that the image gets.
    pub names: Vec<String>,
    /// Images that take the place of base images with their names, each as `NAME@ID`.
    pub bases: Vec<String>,
    /// The path of the Dockerfile in the context.
    pub dockerfile: String,
    /// The id under which a large context is kept for the next build.
    pub keep_context: Option<String>,
    /// Set if the archive has only the changes of the context that was kept under this id.
    pub changed_context: Option<String>,
    /// The stage to build; the last one if none.
    pub target: Option<String>,
    /// Build arguments. One without a value keeps the Dockerfile's default.
    pub args: BTreeMap<String, Option<String>>,
    /// More labels for the image.
    pub labels: BTreeMap<String, String>,
    /// Whether every step runs, even if its result is known.
    pub no_cache: bool,
    /// Images whose steps count as earlier builds.
    pub cache_from: Vec<String>,
    /// Whether the client has asked that the image can be such a cache.
    pub inline_cache: bool,
    /// Additional contexts by their names: `docker-image://NAME`, `local:DIRECTORY` of the session, or see `protocol::CONTEXT_PREFIX`.
    pub contexts: BTreeMap<String, String>,
    /// Whether base images are pulled even if this node has them.
    pub pull: bool,
    /// The network of the commands: `default`, `none`, `host`, or one of this node.
    pub network: String,
    /// More hosts for the commands, each `NAME:ADDRESS`.
    pub extra_hosts: Vec<String>,
    /// The Dockerfile, unless it is in the context.
    pub file: Option<BuildFile>,
    /// The platform to build for, such as `linux/amd64`; this node's if none.
    pub platform: Option<String>,
    /// Where secrets and logins come from.
    pub keys: Option<Arc<dyn BuildKeys>>,
    /// The stack within whose grants the build must stay; none if the caller has all rights.
    pub confined: Option<skep_model::StackAccess>,
    /// The images that the services of its stack run, each as `NAME@DIGEST`.
    pub stack_images: Vec<String>,
    /// Whether a deployment builds it, so that it may go with its release.
    pub for_release: bool,
    /// The one of them that has one of its names.
    pub deployed: Option<String>,
    /// The quota of the stack that it is for.
    pub quota: Option<skep_model::Quota>,
}

/// Leaves out values that may be secret.
impl std::fmt::Debug for ImageBuild {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "ImageBuild({})", self.names.join(", "))
    }
}

/// Builds images on this node.
#[boxed_async]
pub trait BuildHost: Debug + Send + Sync {
    /// Builds an image from a tar archive with the context. Dropping the returned stream ends the build.
    ///
    /// # Errors
    /// If the archive is damaged, or has no Dockerfile.
    async fn image_build(&self, build: ImageBuild, context: Upload) -> Result<BuildEvents, HostError>;

    /// Removes what builds keep for later ones. Returns the names of what was removed, and how many bytes that freed.
    ///
    /// # Errors
    /// If files cannot be removed.
    async fn builds_prune(&self) -> Result<(Vec<String>, u64), HostError>;
}
