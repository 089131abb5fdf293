//! The API's calls that access registries.

use std::sync::Arc;

use futures::{StreamExt, stream};
use serde_json::json;
use skep_api::{HostError, HostErrorKind, ImageOrigin, ImagePull, ImagePush, RegistryHost, TransferLines};
use skep_image::builtin;
use skep_macros::boxed_async;
use skep_model::{FoundImage, ImageName, ImageReference, StackAccess, is_builtin_image};
use skep_node_base::images::exchange;
use skep_node_base::member::running::Member;
use skep_node_base::state::local::LocalState;
use skep_registry::Credentials;
use skep_rest::{
    AuthConfig, DistributionDescriptor, DistributionInspect, DistributionPlatform, LoginAnswer, TransferLine,
};
use skep_runtime::Env;
use skep_transfer::{Platform, PullRequest, Pulled, PushRequest, Pushed, Transfers};

use super::lines;
use super::progress::{TransferTexts, follow, refused};
use crate::api::images::store::NodeImages;

/// Pulls images from registries, and pushes them.
#[derive(Clone, Debug)]
pub(crate) struct NodeRegistries {
    pub(crate) env: Env,
    pub(crate) transfers: Transfers,
    pub(crate) images: Arc<NodeImages>,
    pub(crate) state: Arc<LocalState>,
}

#[boxed_async]
impl RegistryHost for NodeRegistries {
    async fn image_pull(&self, pull: ImagePull) -> Result<TransferLines, HostError> {
        let image: ImageReference = pull.image.parse().map_err(malformed)?;
        let platform = pull.platform.as_deref().map(str::parse::<Platform>).transpose();
        let platform = platform.map_err(|error| refused(&error))?;
        // Whatever a registry has under this name is another image.
        if is_builtin_image(&pull.image) {
            self.images.blocking(builtin::ensure).await?;
            let line = TransferLine::status("", format!("Status: Image is up to date for {image}"));
            return Ok(stream::iter([line]).boxed());
        }
        let (this, login) = (self.clone(), login_for(&image, pull.login));
        if !pull.all_tags {
            return this.pull(PullRequest { image, platform, login }).await;
        }
        let tags = self.transfers.tags(&image, login.clone()).await.map_err(|error| refused(&error))?;
        Ok(one_after_the_other(tags, move |tag| {
            let image = image.with_tag(&tag);
            let request = PullRequest { image, platform: platform.clone(), login: login.clone() };
            let this = this.clone();
            async move { this.pull(request).await }
        }))
    }

    async fn image_push(&self, push: ImagePush) -> Result<TransferLines, HostError> {
        let image: ImageReference = push.image.parse().map_err(malformed)?;
        let (this, login) = (self.clone(), login_for(&image, push.login));
        if !push.all_tags {
            return this.push(PushRequest { image, login }).await;
        }
        let here = self.images.store.list().into_iter().flat_map(|image| image.references);
        let here = here.filter_map(|name| name.parse::<ImageReference>().ok());
        let same = |other: &ImageReference| other.domain() == image.domain() && other.path() == image.path();
        let tagged: Vec<ImageReference> = here.filter(same).collect();
        if tagged.is_empty() {
            let message = format!("this node has no image of the repository {}", push.image);
            return Err(HostError::new(HostErrorKind::NotFound, message));
        }
        Ok(one_after_the_other(tagged, move |image| {
            let (this, request) = (this.clone(), PushRequest { image, login: login.clone() });
            async move { this.push(request).await }
        }))
    }

    async fn distribution(
        &self,
        image: &str,
        login: Option<AuthConfig>,
    ) -> Result<DistributionInspect, HostError> {
        let image: ImageReference = image.parse().map_err(malformed)?;
        if let Some(found) = self.in_swarm(&image, true).await {
            return Ok(without_registry(found));
        }
        let found = self.transfers.look_up(&image, login_for(&image, login)).await;
        let (found, platforms) = match found {
            Ok(found) => found,
            Err(error) => {
                let found = self.in_swarm(&image, false).await;
                return found.map(without_registry).ok_or_else(|| refused(&error));
            }
        };
        let platform =
            |Platform { os, architecture, variant }| DistributionPlatform { architecture, os, variant };
        Ok(DistributionInspect {
            descriptor: DistributionDescriptor {
                media_type: found.media_type,
                digest: found.digest,
                size: found.size,
            },
            platforms: platforms.into_iter().map(platform).collect(),
        })
    }

    async fn image_origin(&self, image: &str, login: Option<AuthConfig>) -> ImageOrigin {
        if is_builtin_image(image) {
            return ImageOrigin::Public;
        }
        let (images, name) = (self.images.store.clone(), image.to_owned());
        let own =
            self.env.spawn_blocking("images", move || images.find(&name)).await.ok().and_then(Result::ok);
        // Docker's client adds the digest to its name.
        if own.as_ref().is_some_and(|own| own.references.iter().any(|name| is_builtin_image(name))) {
            return ImageOrigin::Public;
        }
        // Nodes start an image of this name that one of them has, whatever a registry says.
        if let Some(own) = own.filter(|own| {
            // Under a name by which it was pushed, the registry decides.
            let name = image.parse::<ImageReference>().map(|name| name.canonical()).unwrap_or_default();
            let is_by_id = image.contains(own.id.digits())
                || own.id.digits().starts_with(image.trim_start_matches("sha256:"));
            own.is_local() && (is_by_id || own.local_names().any(|known| *known == name))
        }) {
            return own
                .config
                .labels
                .get(StackAccess::IMAGE_LABEL)
                .cloned()
                .map_or(ImageOrigin::Other, ImageOrigin::Stack);
        }
        let Ok(image) = image.parse::<ImageReference>() else { return ImageOrigin::Other };
        let is_public = self.in_swarm(&image, false).await.is_none()
            && self.transfers.look_up(&image, login_for(&image, login)).await.is_ok();
        if is_public { ImageOrigin::Public } else { ImageOrigin::Other }
    }

    async fn check_digest(&self, image: &str, login: Option<AuthConfig>) -> Result<(), HostError> {
        let name: ImageReference = image.parse().map_err(malformed)?;
        let Some(digest) = name.digest() else { return Ok(()) };
        let repository = name.repository();
        if let Ok(own) = self.images.store.find(image) {
            let mut names = own.references.iter().chain(&own.repository_digests);
            if names.any(|known| ImageName::split(known).repository == repository) {
                return Ok(());
            }
        }
        let tagged = name.with_tag(name.tag().unwrap_or(ImageName::DEFAULT_TAG));
        if self.in_swarm(&tagged, false).await.is_some_and(|found| found.id == digest) {
            return Ok(());
        }
        let found = self.transfers.look_up(&name, login_for(&name, login)).await;
        found.map(drop).map_err(|error| {
            let message = format!(
                "the stack may use the images of {repository}, but {digest} is not known to be one of them: {error}"
            );
            HostError::new(HostErrorKind::NotFound, message)
        })
    }

    async fn registry_login(&self, login: AuthConfig) -> Result<LoginAnswer, HostError> {
        let server = login.server_address.clone();
        let token = self.transfers.registries().log_in(&server, &credentials(login)).await;
        let token = token.map_err(|error| refused(&error.into()))?;
        Ok(LoginAnswer { status: "Login Succeeded".into(), identity_token: token.unwrap_or_default() })
    }
}

/// Describes an image that only nodes have. Its id takes the place of the manifest's digest, so that clients
/// create services with it.
fn without_registry(FoundImage { id, platform, .. }: FoundImage) -> DistributionInspect {
    let (os, architecture) = platform.split_once('/').unwrap_or_default();
    let platform = DistributionPlatform {
        architecture: architecture.to_owned(),
        os: os.to_owned(),
        variant: String::new(),
    };
    let media_type = "application/vnd.oci.image.manifest.v1+json".to_owned();
    let descriptor = DistributionDescriptor { media_type, digest: id, size: 0 };
    DistributionInspect { descriptor, platforms: vec![platform] }
}

/// Runs the transfers one after the other. The first failure ends the sequence.
fn one_after_the_other<I: Send + 'static, F>(
    items: Vec<I>,
    start: impl Fn(I) -> F + Send + 'static,
) -> TransferLines
where
    F: Future<Output = Result<TransferLines, HostError>> + Send + 'static,
{
    let lines = stream::iter(items).then(start).flat_map(|started| {
        started.unwrap_or_else(|error| stream::iter([TransferLine::failed(error.message)]).boxed())
    });
    let up_to_failure = lines.scan(false, |failed, line| {
        let ended = std::mem::replace(failed, line.error.is_some());
        futures::future::ready((!ended).then_some(line))
    });
    up_to_failure.boxed()
}

impl NodeRegistries {
    /// An image that no registry has, but this node or another one.
    async fn in_swarm(&self, name: &ImageReference, certain: bool) -> Option<FoundImage> {
        exchange::find(&self.env, &self.images.store, self.state.member(Member::contacts), name, certain)
            .await
    }

    async fn pull(&self, request: PullRequest) -> Result<TransferLines, HostError> {
        let image = request.image.clone();
        let asked = image.tag().or_else(|| image.digest()).unwrap_or("latest");
        let first = TransferLine::status(asked, format!("Pulling from {}", image.path()));
        let images = Arc::clone(&self.images);
        let last = move |Pulled { id, digest, is_new }: Pulled| {
            let (store, own) = (images.store.clone(), id.to_string());
            let env = images.env.clone();
            let keeping =
                async move { env.spawn_blocking("image record", move || store.keep_for_user(&own)).await };
            images.env.spawn("image record", keeping).detach();
            images.announce("pull", &id.to_string(), Some(&image.to_string()));
            let status = match is_new {
                true => format!("Status: Downloaded newer image for {image}"),
                false => format!("Status: Image is up to date for {image}"),
            };
            vec![TransferLine::status("", format!("Digest: {digest}")), TransferLine::status("", status)]
        };
        let texts = TransferTexts { words: lines::PULL, first, last: Box::new(last) };
        follow(self.env.clone(), self.transfers.pull(request), texts).await
    }

    async fn push(&self, request: PushRequest) -> Result<TransferLines, HostError> {
        let image = request.image.clone();
        let place = format!("{}/{}", image.domain(), image.path());
        let first = TransferLine::status("", format!("The push refers to repository [{place}]"));
        let images = Arc::clone(&self.images);
        let last = move |Pushed { id, digest, size }: Pushed| {
            images.announce("push", &id.to_string(), Some(&image.to_string()));
            let tag = image.tag().unwrap_or("latest");
            let aux = json!({ "Tag": tag, "Digest": digest, "Size": size });
            let said = TransferLine::status("", format!("{tag}: digest: {digest} size: {size}"));
            vec![said, TransferLine { aux: Some(aux), ..TransferLine::default() }]
        };
        let texts = TransferTexts { words: lines::PUSH, first, last: Box::new(last) };
        follow(self.env.clone(), self.transfers.push(request), texts).await
    }
}

/// The login that came with a request, unless it belongs to another registry than the image.
fn login_for(image: &ImageReference, login: Option<AuthConfig>) -> Option<Credentials> {
    let (login, image) = (login?, image.to_string());
    let registry = login.registry(&image);
    if registry != ImageName::registry_of(&image) {
        tracing::warn!(image, registry, "a login is not used, because the image is from another registry");
        return None;
    }
    Some(credentials(login))
}

fn credentials(login: AuthConfig) -> Credentials {
    Credentials {
        username: login.username,
        password: login.password,
        identity_token: login.identity_token,
        registry_token: login.registry_token,
    }
}

fn malformed(error: skep_model::InvalidReference) -> HostError {
    HostError::new(HostErrorKind::Invalid, error)
}
