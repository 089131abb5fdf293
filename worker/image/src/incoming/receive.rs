//! Receives images from registries, layer by layer.

use std::collections::BTreeSet;
use std::io::Read;

use parking_lot::Mutex;
use skep_model::ImageReference;

use crate::description::config::ConfigFile;
use crate::description::digest;
use crate::incoming::new_layers::{ExpectedLayer, NewLayers};
use crate::layers::provenance;
use crate::store::image_store::Layer;
use crate::store::store_files;
use crate::{Error, ImageId, ImageStore, RemoteLayer};

/// An image that is being received. It becomes part of the store with [`IncomingImage::finish`]. If it is dropped
/// before, nothing remains.
#[derive(Debug)]
pub struct IncomingImage {
    store: ImageStore,
    config: Vec<u8>,
    /// The digest of each layer's uncompressed archive, and its blob; the lowest layer first.
    layers: Vec<(String, RemoteLayer)>,
    new_layers: NewLayers,
    /// The indexes of the layers whose blobs were unpacked, and so checked.
    unpacked: Mutex<BTreeSet<usize>>,
}

impl ImageStore {
    /// Starts to receive an image for this machine's platform. `config` is its configuration exactly as in
    /// the registry; `layers` are those of its manifest, in order. Layers that the store has are protected
    /// from removal until the [`IncomingImage`] is dropped.
    ///
    /// # Errors
    /// When the configuration cannot be read, is for another platform, or does not match the layers.
    pub fn receive(&self, config: &[u8], layers: Vec<RemoteLayer>) -> Result<IncomingImage, Error> {
        let file = ConfigFile::parse(config)?;
        file.platform.check()?;
        self.start_receiving(config, &file, layers)
    }

    /// Like [`ImageStore::receive`], for a platform that a user requested: `linux/arm64` or `linux/arm/v7`.
    ///
    /// # Errors
    /// As with [`ImageStore::receive`], and when the image is for another platform.
    pub fn receive_for(
        &self,
        platform: &str,
        config: &[u8],
        layers: Vec<RemoteLayer>,
    ) -> Result<IncomingImage, Error> {
        let file = ConfigFile::parse(config)?;
        file.platform.check_asked(platform)?;
        self.start_receiving(config, &file, layers)
    }

    fn start_receiving(
        &self,
        config: &[u8],
        file: &ConfigFile,
        layers: Vec<RemoteLayer>,
    ) -> Result<IncomingImage, Error> {
        let diff_ids = file.checked_diff_ids(layers.len())?;
        for diff_id in diff_ids {
            digest::digits(diff_id)?;
        }
        let layers = diff_ids.iter().cloned().zip(layers).collect();
        Ok(IncomingImage {
            store: self.clone(),
            config: config.to_owned(),
            layers,
            new_layers: NewLayers::new(self),
            unpacked: Mutex::default(),
        })
    }
}

impl IncomingImage {
    /// The layers that must still be supplied, as indexes into the manifest's list; each distinct layer once.
    /// Layers that another image added meanwhile are left out.
    pub fn missing(&self) -> Vec<usize> {
        let mut seen = BTreeSet::new();
        let layers = self.layers.iter().enumerate();
        let distinct = layers.filter(|(_, (diff_id, _))| seen.insert(diff_id));
        let missing = distinct.filter(|(_, (diff_id, _))| self.new_layers.find(digits(diff_id)).is_none());
        missing.map(|(index, _)| index).collect()
    }

    /// Unpacks a layer's blob as the registry has it, and checks its size and digests. Several threads may
    /// call this at once for different layers. After an error the call can be repeated.
    ///
    /// # Errors
    /// When there is no such layer, `blob` cannot be read, does not match the manifest, or cannot be
    /// unpacked.
    pub fn unpack(&self, index: usize, blob: impl Read) -> Result<(), Error> {
        let (diff_id, remote) =
            self.layers.get(index).ok_or_else(|| Error::Layer(format!("the image has no layer {index}")))?;
        let stated = ExpectedLayer {
            name: &format!("the layer {}", remote.digest),
            blob: Some((&remote.digest, remote.size)),
            diff_id: Some(diff_id),
        };
        self.store.reported(self.new_layers.unpack(blob, stated))?;
        self.unpacked.lock().insert(index);
        Ok(())
    }

    /// Adds the image to the store, synced to disk, and assigns the names, which other images lose.
    /// `repository_digest` names the requested manifest or index: `docker.io/library/nginx@sha256:...`.
    ///
    /// # Errors
    /// When layers are missing, the name with the digest is malformed, or the store cannot be written.
    pub fn finish(
        self,
        names: &[ImageReference],
        repository_digest: Option<String>,
    ) -> Result<ImageId, Error> {
        self.store.reported(self.keep(names, repository_digest))
    }

    /// Adds an image that another node sent, like [`IncomingImage::finish`]. Services use it by its id under the
    /// name `repository`.
    ///
    /// # Errors
    /// As with [`IncomingImage::finish`].
    pub fn finish_copy(self, repository: Option<&ImageReference>) -> Result<ImageId, Error> {
        let name =
            repository.map(|name| format!("{}@{}", name.repository(), digest::of(&self.config)).parse());
        let names: Vec<ImageReference> = name.transpose()?.into_iter().collect();
        let add = || {
            let layers = self.complete()?;
            let _change = self.new_layers.place()?;
            let is_new = !self.store.images().contains_key(&ImageId::of(&self.config));
            let id = self.store.keep(&self.config, layers, &names)?;
            if is_new {
                self.store.set_for_release(&id, true)?;
            }
            Ok(id)
        };
        self.store.reported(add())
    }

    /// All layers, the lowest first.
    fn complete(&self) -> Result<Vec<Layer>, Error> {
        let found = self.layers.iter().filter_map(|(diff_id, _)| self.new_layers.find(digits(diff_id)));
        let layers: Vec<_> = found.collect();
        if layers.len() < self.layers.len() {
            return Err(Error::Incomplete(self.layers.len() - layers.len()));
        }
        Ok(layers)
    }

    fn keep(&self, names: &[ImageReference], repository_digest: Option<String>) -> Result<ImageId, Error> {
        let digest = repository_digest.map(|text| text.parse::<ImageReference>()).transpose()?;
        let layers = self.complete()?;
        let names: Vec<ImageReference> = names.iter().chain(&digest).cloned().collect();
        let _change = self.new_layers.place()?;
        if let Some(repository) = names.last().map(ImageReference::repository) {
            for (index, (diff_id, layer)) in self.layers.iter().enumerate() {
                // An image can claim that any blob holds a layer which the store has. Pushes of other images would use it.
                if self.unpacked.lock().contains(&index) || self.store.is_known_blob(digits(diff_id), layer) {
                    self.store.add_source(digits(diff_id), &repository, layer.clone())?;
                }
            }
        }
        self.store.keep(&self.config, layers, &names)
    }
}

impl ImageStore {
    /// Records that a repository (`docker.io/library/nginx`) has a layer, for example after a push, so that
    /// it need not be sent there again. `diff_id` is the digest of the uncompressed archive. Layers that the
    /// store lacks are ignored.
    ///
    /// # Errors
    /// When the digest is malformed or the store cannot be written.
    pub fn note_remote(&self, diff_id: &str, repository: &str, layer: RemoteLayer) -> Result<(), Error> {
        let name = digest::digits(diff_id)?;
        let _change = self.change();
        if self.known_layer(name).is_none() {
            return Ok(());
        }
        self.reported(self.add_source(name, repository, layer))
    }

    /// Records that a registry has an image now, under a name with the digest of its manifest. Services that
    /// already use the image by its id can still do so.
    ///
    /// # Errors
    /// When the name is malformed or the store cannot be written.
    pub fn note_pushed(&self, id: &ImageId, repository_digest: &str) -> Result<(), Error> {
        let name = repository_digest.parse::<ImageReference>()?;
        let by_id = format!("{}@{id}", name.repository()).parse()?;
        let _change = self.change();
        let known = self.images().get(id).cloned();
        // It may have been removed meanwhile.
        known.map_or(Ok(()), |image| self.reported(self.name(image, &[by_id, name])))
    }

    fn is_known_blob(&self, name: &str, blob: &RemoteLayer) -> bool {
        let sources = provenance::sources(&store_files::archive(self.root(), name));
        sources.iter().any(|known| known.layer.digest == blob.digest && known.layer.size == blob.size)
    }

    fn add_source(&self, name: &str, repository: &str, layer: RemoteLayer) -> Result<(), Error> {
        provenance::add_source(&store_files::archive(self.root(), name), repository, layer)
    }
}

/// The name of a layer; its digest has already been checked.
fn digits(diff_id: &str) -> &str {
    digest::digits(diff_id).unwrap_or(diff_id)
}
