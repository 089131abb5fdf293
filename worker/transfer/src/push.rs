//! Pushes an image from the store to a registry.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use futures::FutureExt;
use futures::future::try_join_all;
use sha2::{Digest, Sha256};
use skep_image::{ImageId, OutgoingImage, RemoteLayer};
use skep_model::ImageReference;
use skep_registry::{Credentials, Repository};
use tempfile::NamedTempFile;

use crate::TransferError;
use crate::blocking::blocking;
use crate::manifest::{self, DOCKER_CONFIG, DOCKER_LAYER, ManifestEntry};
use crate::progress::{LayerCounter, LayerStep, Progress, short};
use crate::transfers::Transfers;

/// Which image to push.
#[derive(Clone, Debug)]
pub struct PushRequest {
    /// The image's name, which includes the registry and the repository.
    pub image: ImageReference,
    /// The credentials for the registry.
    pub login: Option<Credentials>,
}

/// The result of a push.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pushed {
    /// The image's id.
    pub id: ImageId,
    /// The digest of its manifest.
    pub digest: String,
    /// The manifest's size in bytes.
    pub size: u64,
}

/// Pushes an image.
pub(crate) async fn run(
    transfers: &Transfers,
    request: &PushRequest,
    progress: &Progress,
) -> Result<Pushed, TransferError> {
    let image = &request.image;
    let (store, name) = (transfers.images.clone(), image.to_string());
    let sending = Arc::new(blocking(move || store.send(&name)).await?);
    let repository = transfers.registries.repository(image.domain(), image.path(), request.login.clone());
    let target =
        PushTarget { transfers, repository: &repository, domain: image.domain(), path: image.path() };
    let counters = progress.start(sending.layers().iter().map(|layer| (short(&layer.diff_id), 0)));
    let moving = counters.iter().enumerate().map(|(index, counter)| {
        let (target, sending) = (&target, Arc::clone(&sending));
        target.send_layer(sending, index, Arc::clone(counter)).boxed()
    });
    let layers = try_join_all(moving.collect::<Vec<_>>()).await?;
    let config = target.send_config(&sending).await?;
    let (media_type, bytes) = manifest::write(&config, &layers);
    let size = bytes.len() as u64;
    let tag = image.tag().unwrap_or("latest");
    let digest = repository.push_manifest(tag, media_type, Bytes::from(bytes.clone())).await?;
    if sending.is_original() {
        // From now on, services can use the registry's image.
        let (store, id, name) =
            (transfers.images.clone(), sending.id().clone(), format!("{}@{digest}", image.repository()));
        blocking(move || {
            store.cache_manifest(&bytes);
            store.note_pushed(&id, &name)
        })
        .await?;
    }
    Ok(Pushed { id: sending.id().clone(), digest, size })
}

/// The repository to which an image is pushed.
struct PushTarget<'a> {
    transfers: &'a Transfers,
    repository: &'a Repository,
    domain: &'a str,
    path: &'a str,
}

impl PushTarget<'_> {
    /// Makes sure that the registry has a layer. If the registry has it already, it is not sent again.
    async fn send_layer(
        &self,
        sending: Arc<OutgoingImage>,
        index: usize,
        counter: Arc<LayerCounter>,
    ) -> Result<ManifestEntry, TransferError> {
        let _turn = self.transfers.uploads.acquire().await.map_err(|_| TransferError::Stopped)?;
        let sources = sending.layers().get(index).map(|layer| layer.sources.clone()).unwrap_or_default();
        for source in sources.into_iter().rev() {
            let is_known = manifest::compression(&source.layer.media_type).is_some();
            if is_known && self.has(&source.repository, &source.layer).await? {
                let RemoteLayer { media_type, digest, size } = source.layer;
                counter.set_total(size);
                counter.set(LayerStep::Exists);
                return Ok(ManifestEntry::new(&media_type, digest, size));
            }
        }
        counter.set(LayerStep::Moving);
        let (dir, source) = (self.transfers.images.scratch()?, Arc::clone(&sending));
        let (file, layer) = skep_runtime::spawn_blocking(move || compress(&source, index, &dir))
            .await
            .map_err(|_| TransferError::Stopped)??;
        let entry = ManifestEntry::new(&layer.media_type, layer.digest.clone(), layer.size);
        counter.set_total(layer.size);
        if self.repository.has_blob(&layer.digest).await? {
            counter.set(LayerStep::Exists);
        } else {
            let sent = |bytes| counter.set_moved(bytes);
            self.repository.push_blob(&entry.descriptor(), file.path(), &sent).await?;
            counter.set(LayerStep::Done);
        }
        let (store, place) = (self.transfers.images.clone(), format!("{}/{}", self.domain, self.path));
        let diff_id = sending.layers().get(index).map(|layer| layer.diff_id.clone()).unwrap_or_default();
        blocking(move || store.note_remote(&diff_id, &place, layer)).await?;
        Ok(entry)
    }

    /// Whether the repository has the layer. If it does not, tries to mount it from `known_in`, another
    /// repository of the same registry.
    async fn has(&self, known_in: &str, layer: &RemoteLayer) -> Result<bool, TransferError> {
        let Some((domain, path)) = known_in.split_once('/') else { return Ok(false) };
        if self.repository.has_blob(&layer.digest).await? {
            return Ok(true);
        }
        if domain != self.domain || path == self.path {
            return Ok(false);
        }
        match self.repository.mount_blob(&layer.digest, path).await {
            Err(error @ skep_registry::Error::Unreachable { .. }) => Err(error.into()),
            // A registry that refuses the mount may still take the upload. If not, that gives the reason.
            mounted => Ok(mounted.unwrap_or(false)),
        }
    }

    async fn send_config(&self, sending: &OutgoingImage) -> Result<ManifestEntry, TransferError> {
        let bytes = sending.config();
        let entry = ManifestEntry::new(DOCKER_CONFIG, digest(&Sha256::digest(bytes)), bytes.len() as u64);
        if !self.repository.has_blob(&entry.digest).await? {
            let dir = self.transfers.images.scratch()?;
            let file = NamedTempFile::new_in(&dir).and_then(|file| {
                std::fs::write(file.path(), bytes)?;
                Ok(file)
            });
            let file = file.map_err(failed(&dir))?;
            self.repository.push_blob(&entry.descriptor(), file.path(), &|_| {}).await?;
        }
        Ok(entry)
    }
}

/// Compresses a layer into a temporary file, because a registry must know the digest before the upload
/// starts.
fn compress(
    sending: &OutgoingImage,
    index: usize,
    dir: &Path,
) -> Result<(NamedTempFile, RemoteLayer), TransferError> {
    let file = NamedTempFile::new_in(dir).map_err(failed(dir))?;
    let target = Digesting { file: file.as_file(), hasher: Sha256::new(), bytes: 0 };
    // Networks are usually faster than the higher compression levels.
    let mut encoder = GzEncoder::new(target, Compression::fast());
    sending.tar(index, &mut encoder)?;
    let Digesting { hasher, bytes: size, .. } = encoder.finish().map_err(failed(dir))?;
    let layer = RemoteLayer { media_type: DOCKER_LAYER.to_owned(), digest: digest(&hasher.finalize()), size };
    Ok((file, layer))
}

/// Writes to a file, and computes the digest and the size of the data.
struct Digesting<'a> {
    file: &'a std::fs::File,
    hasher: Sha256,
    bytes: u64,
}

impl std::io::Write for Digesting<'_> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let count = self.file.write(bytes)?;
        self.hasher.update(bytes.get(..count).unwrap_or_default());
        self.bytes += count as u64;
        Ok(count)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.file.flush()
    }
}

fn digest(hash: &[u8]) -> String {
    let digits = hex::encode(hash);
    format!("sha256:{digits}")
}

fn failed(dir: &Path) -> impl FnOnce(std::io::Error) -> TransferError {
    let directory = PathBuf::from(dir).display().to_string();
    move |source| TransferError::Compress { directory, source }
}
