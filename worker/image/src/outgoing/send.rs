//! Reads images out of the store for registries and archives.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};

use skep_files::LowerReferences;

use crate::description::config::ConfigFile;
use crate::description::digest::{self, Hashing};
use crate::layers::{extract, outline, provenance};
use crate::store::layer_hold::LayerHold;
use crate::store::store_files;
use crate::{Error, Image, ImageId, ImageStore, LayerSource};

/// An image that is being read out of the store. Its files are protected from removal until this is dropped.
#[derive(Debug)]
pub struct OutgoingImage {
    store: ImageStore,
    image: Image,
    id: ImageId,
    config: Vec<u8>,
    layers: Vec<SentLayer>,
    _hold: LayerHold,
}

/// A layer of an image that is being sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentLayer {
    /// The digest of the archive that [`OutgoingImage::tar`] writes.
    pub diff_id: String,
    /// Size of that archive in bytes.
    pub size: u64,
    /// Repositories that already have the layer, the newest last.
    pub sources: Vec<LayerSource>,
    /// The name of its directory.
    name: String,
    /// Whether the original archive can be restored.
    original: bool,
}

impl ImageStore {
    /// Starts to send an image, which is given by name, id or unique prefix of its id.
    ///
    /// Layers are normally written byte for byte as they were received. This is not possible for the built-in
    /// image, for layers that an older version unpacked, and for archives that contained a path twice; these
    /// layers get a new archive. Then the image has another id than in the store ([`OutgoingImage::is_original`]
    /// tells this), and this call reads these layers once.
    ///
    /// # Errors
    /// When there is no such image, or its files cannot be read.
    pub fn send(&self, name: &str) -> Result<OutgoingImage, Error> {
        let image = self.find(name)?;
        let hold = LayerHold::new(self);
        if image.layers.iter().any(|layer| hold.take(layer).is_none()) {
            // The image was removed a moment ago.
            return Err(Error::NotFound(name.to_owned()));
        }
        let raw = self.raw_config(&image.id)?;
        let file = ConfigFile::parse(&raw)?;
        // The built-in image's configuration lists no layers, and images on top of it list its layer by name.
        let named = file.diff_ids().iter().map(|id| {
            let own = image.layers.iter().find(|layer| id.strip_prefix("sha256:") == Some(layer.as_str()));
            own.map_or_else(|| digest::digits(id).map(str::to_owned), |layer| Ok(layer.clone()))
        });
        let mut names = named.collect::<Result<Vec<_>, _>>()?;
        if names.is_empty() {
            names.clone_from(&image.layers);
        }
        let mut known = BTreeMap::new();
        let mut layers = Vec::new();
        for name in names {
            if !known.contains_key(&name) {
                known.insert(name.clone(), self.sent_layer(&name)?);
            }
            layers.extend(known.get(&name).cloned());
        }
        let diff_ids: Vec<&str> = layers.iter().map(|layer| layer.diff_id.as_str()).collect();
        let config = if diff_ids == file.diff_ids() { raw } else { with_layers(&raw, &diff_ids)? };
        let id = ImageId(digest::of(&config));
        Ok(OutgoingImage { store: self.clone(), image, id, config, layers, _hold: hold })
    }

    /// Whether a stored layer needs files of the layers below it, which its archive does not have.
    pub(crate) fn is_incomplete(&self, layer: &str) -> bool {
        LowerReferences::of_layer(&self.layer(layer)).is_ok_and(|found| found != LowerReferences::None)
    }

    pub(crate) fn sent_layer(&self, name: &str) -> Result<SentLayer, Error> {
        if self.is_incomplete(name) {
            return Err(Error::Layer(outline::INCOMPLETE_LAYER.to_owned()));
        }
        let archive = store_files::archive(self.root(), name);
        let (name, sources) = (name.to_owned(), provenance::sources(&archive));
        if let Some(size) = provenance::size(&archive).filter(|_| store_files::outline(&archive).exists()) {
            let diff_id = format!("sha256:{name}");
            return Ok(SentLayer { diff_id, size, sources, name, original: true });
        }
        let mut measure = Hashing::new(io::sink());
        let path = self.layer(&name);
        outline::write_plain(&path, &mut measure)
            .map_err(Error::file(format!("read the layer {}", path.display())))?;
        let (diff_id, size) = measure.outcome();
        // Registries have the original archive, not this new one.
        let sources = if diff_id == format!("sha256:{name}") { sources } else { Vec::new() };
        Ok(SentLayer { diff_id, size, sources, name, original: false })
    }
}

impl OutgoingImage {
    /// The image as it is in the store.
    pub fn image(&self) -> &Image {
        &self.image
    }

    /// The id of the image as it is sent: the digest of [`OutgoingImage::config`].
    pub fn id(&self) -> &ImageId {
        &self.id
    }

    /// Whether the sent image has the same id as the one in the store.
    pub fn is_original(&self) -> bool {
        self.id == self.image.id
    }

    /// The configuration as it is sent.
    pub fn config(&self) -> &[u8] {
        &self.config
    }

    /// The layers, the lowest first. A layer that the configuration names twice is listed twice.
    pub fn layers(&self) -> &[SentLayer] {
        &self.layers
    }

    /// Writes the uncompressed archive of a layer: exactly [`SentLayer::size`] bytes with the digest
    /// [`SentLayer::diff_id`]. Several threads may call this at once.
    ///
    /// # Errors
    /// When there is no such layer, files cannot be read, or `out` fails. If a layer's files were changed on
    /// the disk, this is detected only at the end; `out` has then received a damaged archive.
    pub fn tar(&self, index: usize, out: &mut impl Write) -> Result<(), Error> {
        let layer =
            self.layers.get(index).ok_or_else(|| Error::Layer(format!("the image has no layer {index}")))?;
        let path = self.store.layer(&layer.name);
        let mut out = Hashing::new(out);
        let written = if layer.original {
            let outline = store_files::outline(&store_files::archive(self.store.root(), &layer.name));
            let directory = extract::open_directory(&path)?;
            File::open(outline).and_then(|outline| outline::play(outline, &directory, 0..u64::MAX, &mut out))
        } else {
            outline::write_plain(&path, &mut out)
        };
        written.map_err(Error::file(format!("write the archive of the layer {}", path.display())))?;
        let (found, _) = out.outcome();
        if found == layer.diff_id {
            return Ok(());
        }
        Err(Error::Damaged { layer: path, expected: layer.diff_id.clone(), found })
    }
}

/// The configuration with other layers and otherwise unchanged.
fn with_layers(raw: &[u8], diff_ids: &[&str]) -> Result<Vec<u8>, Error> {
    let wrong = |error: serde_json::Error| Error::Archive(format!("the image's configuration: {error}"));
    let mut config: serde_json::Value = serde_json::from_slice(raw).map_err(wrong)?;
    if let Some(fields) = config.as_object_mut() {
        let layers = serde_json::json!({ "type": "layers", "diff_ids": diff_ids });
        fields.insert("rootfs".to_owned(), layers);
    }
    serde_json::to_vec(&config).map_err(wrong)
}
