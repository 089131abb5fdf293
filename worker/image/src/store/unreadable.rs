//! Images whose records cannot be read because they are damaged or of another version. Their layers are kept.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::description::digest;
use crate::store::image_store::Layer;
use crate::store::store_files;
use crate::{Image, ImageStore};

/// An image whose record cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unreadable {
    /// The record's file.
    pub path: PathBuf,
    /// Why it cannot be read.
    pub reason: String,
    /// The image's layers; none if they are unknown too.
    pub(crate) layers: Option<Vec<Layer>>,
}

/// Reads an image's record.
///
/// # Errors
/// The record and the reason. A record that names a missing layer also counts as damaged, because the name
/// itself may be wrong.
pub(crate) fn read_record(root: &Path, path: &Path) -> Result<Image, Unreadable> {
    let checked = || {
        let bytes = fs::read(path).map_err(|error| error.to_string())?;
        let image = serde_json::from_slice::<Image>(&bytes).map_err(|error| error.to_string())?;
        if path.file_stem().is_none_or(|name| name != image.id.digits()) {
            return Err(format!("it names another image, {}", image.id));
        }
        match image.layers.iter().find(|name| !store_files::layer(root, name).is_dir()) {
            Some(name) => Err(format!("its layer {name} is missing")),
            None => Ok(image),
        }
    };
    checked().map_err(|reason| Unreadable {
        reason,
        layers: layers_of_config(root, path).or_else(|| layers_of_record(root, path)),
        path: path.to_owned(),
    })
}

/// The image's layers from its configuration. The file's name is its digest, so the list is reliable.
fn layers_of_config(root: &Path, record: &Path) -> Option<Vec<Layer>> {
    let raw = fs::read(root.join("configs").join(record.file_name()?)).ok()?;
    let digits = digest::of(&raw);
    digest::digits(&digits).ok().filter(|digits| record.file_stem().is_some_and(|name| name == *digits))?;
    let config: Value = serde_json::from_slice(&raw).ok()?;
    let name = |id: &Value| Some(digest::digits(id.as_str()?).ok()?.to_owned());
    let names = config.pointer("/rootfs/diff_ids")?.as_array()?.iter().map(name);
    let names = names.collect::<Option<Vec<String>>>().filter(|names| !names.is_empty())?;
    Some(names.into_iter().filter_map(|name| there(root, name)).collect())
}

/// The image's layers from the damaged record, if every layer that it names exists.
fn layers_of_record(root: &Path, record: &Path) -> Option<Vec<Layer>> {
    let record: Value = serde_json::from_slice(&fs::read(record).ok()?).ok()?;
    let names: Vec<String> = serde_json::from_value(record.get("layers")?.clone()).ok()?;
    let layers: Option<Vec<Layer>> = names.into_iter().map(|name| there(root, name)).collect();
    layers.filter(|layers| !layers.is_empty())
}

fn there(root: &Path, name: String) -> Option<Layer> {
    let path = store_files::layer(root, &name);
    path.is_dir().then(|| Layer { name, bytes: skep_files::size_bytes(&path) })
}

impl ImageStore {
    /// The images whose records could not be read when the store was opened, except those that have been
    /// loaded again since.
    pub fn unreadable(&self) -> Vec<Unreadable> {
        let images = self.images();
        let is_known =
            |path: &Path| images.keys().any(|id| path.file_stem().is_some_and(|name| name == id.digits()));
        self.records_unreadable().iter().filter(|one| !is_known(&one.path)).cloned().collect()
    }

    /// Whether layers may be removed. Not allowed while the layers of some image are unknown.
    pub(crate) fn may_free_layers(&self) -> bool {
        self.records_unreadable().iter().all(|one| one.layers.is_some())
    }
}
