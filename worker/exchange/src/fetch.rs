//! Gets an image from other nodes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::FutureExt;
use futures::stream::{self, StreamExt, TryStreamExt};
use parking_lot::Mutex;
use skep_identity::LiveIdentity;
use skep_image::{ImageId, IncomingImage, RemoteLayer};
use skep_model::{FoundImage, ImageHolder, ImageReference};
use skep_runtime::Env;
use tokio::sync::Semaphore;

use crate::ExchangeError;
use crate::error::PeerError;
use crate::local_layers::LocalLayers;
use crate::peers::{ImageDescription, Peers};
use crate::spool::{Spool, SpoolReader};

/// Number of an image's layers that are fetched at the same time.
const LAYERS_AT_ONCE: usize = 3;
/// The media type of an uncompressed layer.
const LAYER_TYPE: &str = "application/vnd.oci.image.layer.v1.tar";

/// Where an image came from at first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImageSource {
    /// It was built or loaded on a node. Services name it by its id.
    Node,
    /// Services name it by a registry's tag or digest.
    Registry,
}

/// How far a fetch is, in bytes.
#[derive(Debug, Default)]
pub struct FetchProgress {
    moved: AtomicU64,
    total: AtomicU64,
}

impl FetchProgress {
    /// The bytes that have arrived, and the total. Layers that the node already had do not count.
    pub fn bytes(&self) -> (u64, u64) {
        (self.moved.load(Ordering::Relaxed), self.total.load(Ordering::Relaxed))
    }

    pub(crate) fn add(&self, bytes: u64) {
        self.moved.fetch_add(bytes, Ordering::Relaxed);
    }
}

/// Gets images for this node.
#[derive(Debug)]
pub(crate) struct Fetcher {
    pub(crate) env: Env,
    pub(crate) identity: LiveIdentity,
    pub(crate) local_layers: Arc<LocalLayers>,
    /// The port on which this node sends pieces.
    pub(crate) port: u16,
    /// One permit for each piece that may be fetched at the same time.
    pub(crate) downloads: Arc<Semaphore>,
    /// A lock for each image and layer that is being fetched.
    pub(crate) turns: Mutex<BTreeMap<String, Arc<tokio::sync::Mutex<()>>>>,
}

/// One image on its way.
pub(crate) struct Fetch<'a> {
    pub(crate) peers: Peers,
    pub(crate) holders: &'a [ImageHolder],
    pub(crate) progress: &'a FetchProgress,
}

impl Fetcher {
    /// Gets an image, unless the node has it. What arrived before a failure or a restart is not fetched again.
    /// `name` is the one under which services use it.
    pub(crate) async fn fetch(
        &self,
        image: &FoundImage,
        source: ImageSource,
        name: Option<&ImageReference>,
        progress: &FetchProgress,
    ) -> Result<ImageId, ExchangeError> {
        let _turn = self.turn(&image.id).await;
        let (ImageSource::Registry, Some(name)) = (source, name) else {
            return self.fetch_by_id(image, name, progress).await;
        };
        if let Some(digest) = name.digest() {
            self.fetch_proof(image, digest).await?;
        }
        let id = self.fetch_by_id(image, None, progress).await?;
        let (images, name) = (self.local_layers.images().clone(), name.clone());
        blocking(move || Ok(images.name_copy(&id.to_string(), &name).map(|()| id)?)).await
    }

    /// Gets the manifests which prove that a registry's digest stands for this image.
    async fn fetch_proof(&self, image: &FoundImage, digest: &str) -> Result<(), ExchangeError> {
        let peers = Peers::new(self.env.clone(), self.identity.clone());
        let mut failed = Vec::new();
        for holder in &image.holders {
            let error = match peers.describe(holder, &image.id, Some(digest)).await {
                Ok(ImageDescription { manifests, .. }) => {
                    let images = self.local_layers.images().clone();
                    let (digest, id) = (digest.to_owned(), image.id.clone());
                    if blocking(move || Ok(images.accept_proof(&manifests, &digest, &id))).await? {
                        return Ok(());
                    }
                    PeerError::Refused("no manifest that proves the image's digest".into())
                }
                Err(error) => error,
            };
            failed.push((holder.clone(), error));
        }
        Err(ExchangeError::Peers(failed))
    }

    /// With `name`, the image is stored by its id under that repository.
    async fn fetch_by_id(
        &self,
        image: &FoundImage,
        name: Option<&ImageReference>,
        progress: &FetchProgress,
    ) -> Result<ImageId, ExchangeError> {
        let images = self.local_layers.images().clone();
        if let Ok(known) = images.find(&image.id) {
            return Ok(known.id);
        }
        let peers = Peers::new(self.env.clone(), self.identity.clone());
        let (ImageDescription { config, layers, .. }, holders) = describe(&peers, image).await?;
        let fetch = Fetch { peers, holders: &holders, progress };
        let remote = layers.iter().map(|(digest, size)| RemoteLayer {
            media_type: LAYER_TYPE.to_owned(),
            digest: digest.clone(),
            size: *size,
        });
        let (remote, local_layers) = (remote.collect(), Arc::clone(&self.local_layers));
        let receiving = blocking(move || {
            local_layers.sweep();
            Ok(images.receive(&config, remote)?)
        });
        let receiving = Arc::new(receiving.await?);
        let missing = receiving.missing();
        let missing: Vec<_> =
            missing.into_iter().filter_map(|index| Some((index, layers.get(index)?.clone()))).collect();
        progress.total.store(missing.iter().map(|(_, (_, size))| size).sum(), Ordering::Relaxed);
        let layers = missing
            .into_iter()
            .map(|(index, layer)| self.receive(&fetch, Arc::clone(&receiving), index, layer).boxed());
        let layers = stream::iter(layers.collect::<Vec<_>>()).buffer_unordered(LAYERS_AT_ONCE);
        let spools: Vec<_> = layers.try_collect().await?;
        let name = name.cloned();
        // The threads that unpacked the layers have ended, so this is the last reference.
        let receiving = Arc::into_inner(receiving).ok_or(ExchangeError::Stopped)?;
        let id = blocking(move || Ok(receiving.finish_copy(name.as_ref())?)).await?;
        // Until now, the files served other nodes.
        spools.iter().flatten().for_each(|spool| spool.remove());
        Ok(id)
    }

    /// Fetches and unpacks one layer. Returns its file; none if the node got the layer in another way.
    async fn receive(
        &self,
        fetch: &Fetch<'_>,
        receiving: Arc<IncomingImage>,
        index: usize,
        (digest, size): (String, u64),
    ) -> Result<Option<Arc<Spool>>, ExchangeError> {
        let _turn = self.turn(&digest).await;
        if !receiving.missing().contains(&index) {
            return Ok(None);
        }
        let spool = self.fetch_layer(fetch, (&digest, size)).await?;
        let source = SpoolReader::new(Arc::clone(&spool));
        let unpacked = blocking(move || Ok(receiving.unpack(index, source)?)).await;
        if unpacked.is_err() {
            // Its pieces are intact, so the list of pieces was wrong.
            spool.remove();
        }
        unpacked.map(|()| Some(spool))
    }

    /// Waits until nobody else is fetching this.
    async fn turn(&self, digest: &str) -> tokio::sync::OwnedMutexGuard<()> {
        let turn = {
            let mut turns = self.turns.lock();
            turns.retain(|_, turn| Arc::strong_count(turn) > 1);
            Arc::clone(turns.entry(digest.to_owned()).or_default())
        };
        turn.lock_owned().await
    }
}

/// Asks one holder after the other what the image consists of. Returns the holders with those that answer
/// first.
async fn describe(
    peers: &Peers,
    image: &FoundImage,
) -> Result<(ImageDescription, Vec<ImageHolder>), ExchangeError> {
    let mut failed = Vec::new();
    for (index, holder) in image.holders.iter().enumerate() {
        match peers.describe(holder, &image.id, None).await {
            Ok(description) if ImageId::of(&description.config).to_string() == image.id => {
                let others = image.holders.iter().skip(index).chain(image.holders.iter().take(index));
                return Ok((description, others.cloned().collect()));
            }
            Ok(_) => failed.push((holder.clone(), PeerError::Refused("another image".into()))),
            Err(error) => failed.push((holder.clone(), error)),
        }
    }
    Err(ExchangeError::Peers(failed))
}

/// Runs blocking work on another thread.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ExchangeError> + Send + 'static,
) -> Result<T, ExchangeError> {
    skep_runtime::spawn_blocking(work).await.map_err(|_| ExchangeError::Stopped)?
}
