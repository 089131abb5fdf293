//! Pulls an image from a registry into the store.

use std::fmt;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::try_join_all;
use skep_image::{ImageId, ImageStore, IncomingImage, RemoteLayer};
use skep_model::ImageReference;
use skep_registry::{Credentials, Descriptor, Repository};
use tokio::io::AsyncReadExt;

use crate::blocking::blocking;
use crate::manifest::{self, Content, ImageManifest, ManifestEntry};
use crate::manifests::Manifests;
use crate::platform::Platform;
use crate::progress::{LayerStep, Progress, short};
use crate::transfers::Transfers;
use crate::{TransferError, layer};

/// The largest image configuration that is read, in bytes. It is also the largest manifest that registries
/// accept.
const CONFIG_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Which image to pull.
#[derive(Clone, PartialEq, Eq)]
pub struct PullRequest {
    /// The image's name.
    pub image: ImageReference,
    /// The platform to pull for. None means this machine's.
    pub platform: Option<Platform>,
    /// The credentials for the registry.
    pub login: Option<Credentials>,
}

impl PullRequest {
    /// Requests this image for this machine's platform.
    pub fn new(image: ImageReference, login: Option<Credentials>) -> Self {
        Self { image, platform: None, login }
    }
}

impl fmt::Debug for PullRequest {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "PullRequest({}, {:?})", self.image, self.platform)
    }
}

/// The result of a pull.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pulled {
    /// The image's id.
    pub id: ImageId,
    /// The digest of the manifest or index to which the name pointed.
    pub digest: String,
    /// False if the node already had this image under this name.
    pub is_new: bool,
}

/// Pulls an image.
pub(crate) async fn run(
    transfers: &Transfers,
    request: &PullRequest,
    progress: &Progress,
) -> Result<Pulled, TransferError> {
    let image = &request.image;
    let repository = transfers.registries.repository(image.domain(), image.path(), request.login.clone());
    let manifests = Manifests { store: &transfers.images, repository: &repository, image };
    let (Descriptor { digest, .. }, root) = manifests.root().await?;
    let parts = image_manifest(&manifests, root, request.platform.as_ref()).await?;
    let config = config_bytes(&repository, &parts.config).await?;
    let layers = parts.layers.iter().map(remote).collect();
    let (store, platform) = (transfers.images.clone(), request.platform.clone());
    let receiving = blocking(move || match platform {
        Some(platform) => store.receive_for(&platform.to_string(), &config, layers),
        None => store.receive(&config, layers),
    });
    let receiving = receiving.await?;
    let receiving = Arc::new(receiving);
    receive_layers(transfers, &repository, &receiving, &parts.layers, progress).await?;
    let (store, image) = (transfers.images.clone(), image.clone());
    let named = format!("{}@{digest}", image.repository());
    // The threads that unpacked the layers have ended, so this is the last reference.
    let receiving = Arc::into_inner(receiving).ok_or(TransferError::Stopped)?;
    let (id, is_new) = blocking(move || finish(&store, receiving, &image, named)).await?;
    Ok(Pulled { id, digest, is_new })
}

/// The manifest of the version that fits the platform.
async fn image_manifest(
    manifests: &Manifests<'_>,
    root: Content,
    platform: Option<&Platform>,
) -> Result<ImageManifest, TransferError> {
    let name = manifests.image.to_string();
    let offers = match root {
        Content::Image(image) => return Ok(image),
        Content::Index(offers) => offers,
    };
    let choose = |platform: &Platform| manifest::choose(&name, &offers, platform);
    let machine = Platform::of_machine();
    let chosen = match platform {
        Some(platform) => choose(platform)?,
        None => choose(&machine).or_else(|error| {
            let mut others = [machine.with_best_level(), machine.narrow()].into_iter().flatten();
            others.find_map(|other| choose(&other).ok()).ok_or(error)
        })?,
    };
    match manifests.part(chosen).await? {
        Content::Image(image) => Ok(image),
        Content::Index(_) => Err(TransferError::Manifest {
            image: name,
            reason: "its index lists another index as an image".into(),
        }),
    }
}

async fn config_bytes(repository: &Repository, config: &ManifestEntry) -> Result<Vec<u8>, TransferError> {
    let mut bytes = Vec::new();
    let blob = repository.blob(&config.descriptor());
    blob.take(CONFIG_BYTES_MAX).read_to_end(&mut bytes).await.map_err(layer::registry_error)?;
    Ok(bytes)
}

/// The platform of an image that is not part of an index.
pub(crate) async fn platform_of(
    repository: &Repository,
    config: &ManifestEntry,
) -> Result<Platform, TransferError> {
    // If the configuration cannot be parsed, the platform is unknown. A pull of it reports that it is not an
    // image.
    Ok(serde_json::from_slice(&config_bytes(repository, config).await?).unwrap_or_default())
}

/// Downloads the layers that the store does not have, several at the same time.
async fn receive_layers(
    transfers: &Transfers,
    repository: &Repository,
    receiving: &Arc<IncomingImage>,
    layers: &[ManifestEntry],
    progress: &Progress,
) -> Result<(), TransferError> {
    let counters = progress.start(layers.iter().map(|layer| (short(&layer.digest), layer.size)));
    let missing = receiving.missing();
    for (index, counter) in counters.iter().enumerate() {
        if !missing.contains(&index) {
            counter.set(LayerStep::Exists);
        }
    }
    let wanted =
        missing.into_iter().filter_map(|index| Some((index, layers.get(index)?, counters.get(index)?)));
    let moving = wanted.map(|(index, entry, counter)| {
        let (receiving, blob) = (Arc::clone(receiving), repository.blob(&entry.descriptor()));
        let (turns, counter) = (Arc::clone(&transfers.downloads), Arc::clone(counter));
        async move {
            let _turn = turns.acquire().await.map_err(|_| TransferError::Stopped)?;
            layer::receive(receiving, index, blob, counter).await
        }
        .boxed()
    });
    try_join_all(moving.collect::<Vec<_>>()).await.map(drop)
}

/// Names the image in the store. Also returns whether the name is new or pointed to another image before.
fn finish(
    store: &ImageStore,
    receiving: IncomingImage,
    image: &ImageReference,
    repository_digest: String,
) -> Result<(ImageId, bool), skep_image::Error> {
    let before = store.find(&image.to_string()).ok().map(|known| known.id);
    // A name that has only a digest adds no tag.
    let names: Vec<ImageReference> = image.tag().map(|tag| image.with_tag(tag)).into_iter().collect();
    let id = receiving.finish(&names, Some(repository_digest))?;
    let is_new = before.as_ref() != Some(&id);
    Ok((id, is_new))
}

fn remote(layer: &ManifestEntry) -> RemoteLayer {
    let Descriptor { media_type, digest, size } = layer.descriptor();
    RemoteLayer { media_type, digest, size }
}
