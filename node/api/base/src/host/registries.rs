//! The interface to image registries behind the API.

use std::fmt::Debug;

use futures::stream::BoxStream;
use skep_macros::boxed_async;
use skep_rest::{AuthConfig, DistributionInspect, LoginAnswer, TransferLine};

use super::error::HostError;

/// The progress of a pull or push. A line with an error is the last one.
pub type TransferLines = BoxStream<'static, TransferLine>;

/// A request to pull an image.
#[derive(Clone, Debug, Default)]
pub struct ImagePull {
    /// The image's name.
    pub image: String,
    /// The platform as `OS/ARCH[/VARIANT]`; `None` means that of this machine.
    pub platform: Option<String>,
    /// Whether to pull all tags of the repository.
    pub all_tags: bool,
    /// The user's registry login.
    pub login: Option<AuthConfig>,
}

/// A request to push an image.
#[derive(Clone, Debug, Default)]
pub struct ImagePush {
    /// The image's name, which includes the registry.
    pub image: String,
    /// Whether to push all tags of the repository that this node has.
    pub all_tags: bool,
    /// The user's registry login.
    pub login: Option<AuthConfig>,
}

/// Where an image comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImageOrigin {
    /// Its registry gives it out, or it is built into Skep.
    Public,
    /// This node has built it for this stack.
    Stack(String),
    /// It is somebody else's, or there is none.
    Other,
}

impl ImageOrigin {
    pub fn is_open_to(&self, stack: &str) -> bool {
        matches!(self, Self::Stack(own) if own == stack) || *self == Self::Public
    }
}

/// Operations of this node on image registries.
#[boxed_async]
pub trait RegistryHost: Debug + Send + Sync {
    /// Pulls an image. Dropping the returned stream cancels the pull.
    ///
    /// # Errors
    /// If the name is invalid, or the registry refuses before the transfer starts.
    async fn image_pull(&self, pull: ImagePull) -> Result<TransferLines, HostError>;

    /// Pushes an image. Dropping the returned stream cancels the push.
    ///
    /// # Errors
    /// If there is no such image.
    async fn image_push(&self, push: ImagePush) -> Result<TransferLines, HostError>;

    /// Asks a registry for an image's digest and platforms.
    ///
    /// # Errors
    /// If the registry has no such image or does not answer.
    async fn distribution(
        &self,
        image: &str,
        login: Option<AuthConfig>,
    ) -> Result<DistributionInspect, HostError>;

    /// Checks a login with its registry.
    ///
    /// # Errors
    /// If the registry refuses the login or does not answer.
    async fn registry_login(&self, login: AuthConfig) -> Result<LoginAnswer, HostError>;

    /// Where an image of this name comes from, for somebody with this login.
    async fn image_origin(&self, image: &str, login: Option<AuthConfig>) -> ImageOrigin;

    /// Checks that the digest in a name stands for an image of that name's repository.
    ///
    /// # Errors
    /// If neither a node nor the registry knows it there.
    async fn check_digest(&self, image: &str, login: Option<AuthConfig>) -> Result<(), HostError>;
}
