//! Protects layers from removal while they are needed and not yet part of an image.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use crate::store::image_store::Layer;
use crate::store::store_files;
use crate::store::temporary_directory::TemporaryDirectory;
use crate::{Error, ImageStore};

/// Protected layers with the number of holds. A layer that is neither held nor part of an image is removed.
pub(crate) type HeldLayers = Mutex<BTreeMap<String, (usize, Layer)>>;

/// Protects layers of the store until it is dropped. It must not be dropped while the lock on changes is
/// held.
#[derive(Debug)]
pub(crate) struct LayerHold {
    store: ImageStore,
    names: Mutex<BTreeSet<String>>,
}

impl LayerHold {
    pub(crate) fn new(store: &ImageStore) -> Self {
        Self { store: store.clone(), names: Mutex::default() }
    }

    /// Protects a layer, if the store has it.
    pub(crate) fn take(&self, name: &str) -> Option<Layer> {
        let mut held = self.store.held();
        // Looked up under the lock, because a removal first removes the image and then checks which layers
        // are held.
        let layer =
            self.store.layer_of_image(name).or_else(|| held.get(name).map(|(_, layer)| layer.clone()))?;
        if self.names.lock().insert(name.to_owned()) {
            held.entry(name.to_owned()).or_insert_with(|| (0, layer.clone())).0 += 1;
        }
        Some(layer)
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.names.lock().contains(name)
    }

    /// Protects a layer that was just added to the store.
    pub(crate) fn add(&self, layer: &Layer) {
        let mut held = self.store.held();
        if self.names.lock().insert(layer.name.clone()) {
            held.entry(layer.name.clone()).or_insert_with(|| (0, layer.clone())).0 += 1;
        }
    }
}

impl Drop for LayerHold {
    fn drop(&mut self) {
        let names = std::mem::take(self.names.get_mut());
        if names.is_empty() {
            return;
        }
        let change = self.store.change();
        for name in &names {
            let mut held = self.store.held();
            if let Some((count, _)) = held.get_mut(name) {
                *count -= 1;
                if *count == 0 {
                    held.remove(name);
                }
            }
        }
        // Layers that cannot be removed now are removed when the store is opened again.
        let removed = self.store.take_out_layers(names.iter());
        drop(change);
        drop(removed);
    }
}

impl ImageStore {
    /// Removes those of the layers from the store that nothing needs. Their files are deleted when the
    /// returned directory is dropped, which may take long. The lock on changes must be held.
    pub(crate) fn take_out_layers<'a>(
        &self,
        names: impl Iterator<Item = &'a String>,
    ) -> Result<Option<TemporaryDirectory>, Error> {
        let free: Vec<&String> = names.filter(|name| self.known_layer(name).is_none()).collect();
        if free.is_empty() || !self.may_free_layers() {
            return Ok(None);
        }
        let work = self.temporary_directory()?;
        for name in free {
            store_files::take_out(self.root(), name, &work)?;
        }
        Ok(Some(work))
    }
}
