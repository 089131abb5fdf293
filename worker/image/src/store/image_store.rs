//! The image store of this node.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use skep_model::ImageReference;

use crate::description::config::ConfigFile;
use crate::description::digest;
use crate::incoming::builtin;
use crate::layers::unpack::Binary;
use crate::store::change_listener::ChangeListener;
use crate::store::layer_hold::HeldLayers;
use crate::store::store_files;
use crate::store::store_files::Recovered;
use crate::store::temporary_directory::TemporaryDirectory;
use crate::store::unreadable::Unreadable;
use crate::{Error, Image, ImageId};

/// Images and their unpacked layers in one directory. Cheap to clone, and usable from several threads.
///
/// - `layers/` has a directory for each layer, named by the digest of its uncompressed archive.
/// - `archives/` has what is needed to restore these archives.
/// - `configs/` has the images' original configurations; the modification time of a file is the time of the
///   image's last use.
/// - `images/` has our records of the images.
/// - `implied/` has small layers that correct the modes of directories (`layers/implied.rs`).
/// - `manifests/` is a cache of what registries have sent.
/// - `making/` has files that are not part of the store yet.
#[derive(Clone, Debug)]
pub struct ImageStore {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    root: PathBuf,
    binary: Binary,
    images: Mutex<BTreeMap<ImageId, Image>>,
    /// Held while names change or files are moved to their places, but never while something is read or
    /// unpacked.
    changing: Mutex<()>,
    held: HeldLayers,
    /// Images whose records could not be read.
    unreadable: Vec<Unreadable>,
    /// Called after each change.
    listener: ChangeListener,
}

/// A layer of an image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Layer {
    /// The name of its directory.
    pub(crate) name: String,
    pub(crate) bytes: u64,
}

impl ImageStore {
    /// Opens the store at `root` and removes what a crash left half-made. Layers are unpacked in this
    /// process. Images whose records cannot be read are left out; see [`ImageStore::unreadable`].
    ///
    /// # Errors
    /// When the directory cannot be used.
    pub fn open(root: &Path) -> Result<Self, Error> {
        Self::open_with(root, None)
    }

    /// Opens the store. Layers are unpacked by `binary`, which is started as `BINARY unpack ...` (see
    /// [`crate::unpack_main`]).
    ///
    /// # Errors
    /// When the directory cannot be used.
    pub fn open_with(root: &Path, binary: Option<PathBuf>) -> Result<Self, Error> {
        for part in ["layers", "archives", "images", "configs"] {
            let path = root.join(part);
            fs::create_dir_all(&path).map_err(Error::file(format!("create {}", path.display())))?;
        }
        let Recovered { images, unreadable } = store_files::recover(root)?;
        let layers = unreadable.iter().filter_map(|one| one.layers.as_ref()).flatten();
        // These layers are protected as long as the store is open.
        let held = layers.map(|layer| (layer.name.clone(), (1, layer.clone()))).collect();
        let inner = Inner {
            root: root.to_owned(),
            binary,
            images: Mutex::new(images),
            changing: Mutex::new(()),
            held: Mutex::new(held),
            unreadable,
            listener: ChangeListener::default(),
        };
        let store = Self { inner: Arc::new(inner) };
        builtin::renew(&store);
        Ok(store)
    }

    /// All images, sorted by id.
    pub fn list(&self) -> Vec<Image> {
        self.images().values().cloned().collect()
    }

    /// What `pick` makes of each image, without copying the images. `pick` must not call the store.
    pub fn select<T>(&self, pick: impl FnMut(&Image) -> Option<T>) -> Vec<T> {
        self.images().values().filter_map(pick).collect()
    }

    /// Checks that an image is still there, after any removal that is under way. A caller that has registered as the
    /// image's user before is safe afterwards: later removals see it.
    ///
    /// # Errors
    /// [`Error::NotFound`] with `name` if the image is gone.
    pub fn confirm(&self, id: &str, name: &str) -> Result<(), Error> {
        let _change = self.change();
        let is_there = self.images().contains_key(&ImageId(id.to_owned()));
        if is_there { Ok(()) } else { Err(Error::NotFound(name.to_owned())) }
    }

    /// Finds an image by name, id or unique prefix of its id.
    ///
    /// # Errors
    /// When there is none, or more than one.
    pub fn find(&self, text: &str) -> Result<Image, Error> {
        let images = self.images();
        if let Ok(reference) = text.parse::<ImageReference>() {
            // If there is a digest, the tag is ignored.
            let found = match reference.by_digest() {
                Some(name) => {
                    let named = images.values().find(|image| image.repository_digests.contains(&name));
                    // Services name an image that no registry has by its id.
                    named.or_else(|| images.get(&ImageId::in_name(&reference)?))
                }
                None => {
                    let name = reference.canonical();
                    images.values().find(|image| image.references.contains(&name))
                }
            };
            if let Some(image) = found {
                return Ok(image.clone());
            }
        }
        let digits = text.strip_prefix("sha256:").unwrap_or(text);
        let starts = |image: &&Image| !digits.is_empty() && image.id.digits().starts_with(digits);
        let mut found = images.values().filter(starts);
        match (found.next(), found.next()) {
            (Some(image), None) => Ok(image.clone()),
            (Some(_), Some(_)) => Err(Error::Ambiguous(text.to_owned())),
            (None, _) => Err(Error::NotFound(text.to_owned())),
        }
    }

    /// Calls `listener` after each change to the images or their names. It must be quick and must not call the
    /// store. Only the first listener counts.
    pub fn on_change(&self, listener: impl Fn() + Send + Sync + 'static) {
        self.inner.listener.set(listener);
    }

    /// The image's unpacked layers, the topmost first, as overlayfs needs them.
    pub fn layers(&self, image: &Image) -> Vec<PathBuf> {
        self.stack(image.layers.iter().rev().map(|layer| self.layer(layer)).collect())
    }

    /// The image's original configuration file, including fields that we do not use.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn raw_config(&self, id: &ImageId) -> Result<Vec<u8>, Error> {
        let path = self.config(id);
        fs::read(&path).map_err(Error::file(format!("read {}", path.display())))
    }

    /// Adds an image with this configuration, whose digest is its id, and assigns the names. Its layers must
    /// be in the store, and the lock on changes must be held.
    pub(crate) fn keep(
        &self,
        raw: &[u8],
        all: Vec<Layer>,
        names: &[ImageReference],
    ) -> Result<ImageId, Error> {
        let mut layers: Vec<Layer> = Vec::new();
        for layer in all {
            // overlayfs refuses a directory that is listed twice. Dropping the lower one is safe, because the
            // upper one hides it completely.
            layers.retain(|lower| lower.name != layer.name);
            layers.push(layer);
        }
        let file = ConfigFile::parse(raw)?;
        let id = ImageId(digest::of(raw));
        let known = self.images().get(&id).cloned();
        let image = Image {
            id: id.clone(),
            references: known.as_ref().map(|known| known.references.clone()).unwrap_or_default(),
            for_release: known.as_ref().is_some_and(|known| known.for_release),
            copy_of: known.as_ref().map(|known| known.copy_of.clone()).unwrap_or_default(),
            repository_digests: known.map(|known| known.repository_digests).unwrap_or_default(),
            created: file.created.clone().unwrap_or_default(),
            size_bytes: layers.iter().map(|layer| layer.bytes).sum(),
            config: file.execution(),
            architecture: file.platform.architecture.clone(),
            os: file.platform.os,
            layer_bytes: layers.iter().map(|layer| layer.bytes).collect(),
            layers: layers.into_iter().map(|layer| layer.name).collect(),
        };
        let path = self.config(&id);
        skep_files::replace(&path, raw).map_err(Error::file(format!("write {}", path.display())))?;
        self.name(image, names)?;
        Ok(id)
    }

    /// Writes an image's record with these names added, and removes the names from all other images. The
    /// image is written first: after a crash in between, two images have the name, and the newer one keeps it
    /// when the store is opened again.
    pub(crate) fn name(&self, mut image: Image, names: &[ImageReference]) -> Result<(), Error> {
        let digests: Vec<String> = names.iter().filter_map(ImageReference::by_digest).collect();
        let tagged = names.iter().filter(|name| name.digest().is_none());
        let tags: Vec<String> = tagged.map(ImageReference::canonical).collect();
        add(&mut image.references, &tags);
        add(&mut image.repository_digests, &digests);
        let id = image.id.clone();
        self.write(image)?;
        let has_one = |other: &Image| {
            other.references.iter().any(|name| tags.contains(name))
                || other.repository_digests.iter().any(|name| digests.contains(name))
        };
        for mut other in self.select(|other| (has_one(other) && other.id != id).then(|| other.clone())) {
            other.references.retain(|name| !tags.contains(name));
            other.repository_digests.retain(|name| !digests.contains(name));
            self.write(other)?;
        }
        Ok(())
    }

    /// Writes an image's record and syncs it to disk.
    pub(crate) fn write(&self, image: Image) -> Result<(), Error> {
        store_files::write(&self.inner.root, &image)?;
        self.images().insert(image.id.clone(), image);
        self.inner.listener.call();
        Ok(())
    }

    /// Removes an image's record; its layers remain.
    pub(crate) fn forget(&self, id: &ImageId) -> Result<(), Error> {
        store_files::forget(&self.inner.root, id)?;
        self.images().remove(id);
        self.inner.listener.call();
        Ok(())
    }

    /// Takes the lock on changes: nobody else can add or remove images meanwhile.
    pub(crate) fn change(&self) -> MutexGuard<'_, ()> {
        self.inner.changing.lock()
    }

    /// A directory for temporary files on the store's disk. What a crash leaves there is removed when the store
    /// is opened.
    ///
    /// # Errors
    /// When it cannot be created.
    pub fn scratch(&self) -> Result<PathBuf, Error> {
        let path = store_files::making(&self.inner.root);
        fs::create_dir_all(&path).map_err(Error::file(format!("create {}", path.display())))?;
        Ok(path)
    }

    pub(crate) fn temporary_directory(&self) -> Result<TemporaryDirectory, Error> {
        TemporaryDirectory::new(&store_files::making(&self.inner.root))
    }

    pub(crate) fn binary(&self) -> &Binary {
        &self.inner.binary
    }

    /// Path of an unpacked layer.
    pub(crate) fn layer(&self, name: &str) -> PathBuf {
        store_files::layer(&self.inner.root, name)
    }

    /// Finds a layer that is in the store. It stays there as long as the lock on changes is held.
    pub(crate) fn known_layer(&self, name: &str) -> Option<Layer> {
        let held = || self.held().get(name).map(|(_, layer)| layer.clone());
        self.layer_of_image(name).or_else(held)
    }

    /// Finds a layer that belongs to an image in the store.
    pub(crate) fn layer_of_image(&self, name: &str) -> Option<Layer> {
        let images = self.images();
        let layers = images.values().flat_map(|image| image.layers.iter().zip(&image.layer_bytes));
        let mut known = layers.filter(|(known, _)| *known == name);
        known.next().map(|(name, bytes)| Layer { name: name.clone(), bytes: *bytes })
    }

    pub(crate) fn root(&self) -> &Path {
        &self.inner.root
    }

    pub(crate) fn records_unreadable(&self) -> &[Unreadable] {
        &self.inner.unreadable
    }

    pub(crate) fn held(&self) -> MutexGuard<'_, BTreeMap<String, (usize, Layer)>> {
        self.inner.held.lock()
    }

    /// Prepares a result for callers outside the crate: the error for a full disk names the store's directory.
    pub(crate) fn reported<T>(&self, outcome: Result<T, Error>) -> Result<T, Error> {
        outcome.map_err(|error| error.in_store(self.root()))
    }

    fn config(&self, id: &ImageId) -> PathBuf {
        store_files::config(&self.inner.root, id)
    }

    pub(crate) fn images(&self) -> MutexGuard<'_, BTreeMap<ImageId, Image>> {
        self.inner.images.lock()
    }
}

fn add(names: &mut Vec<String>, new: &[String]) {
    for name in new {
        if !names.contains(name) {
            names.push(name.clone());
        }
    }
}
