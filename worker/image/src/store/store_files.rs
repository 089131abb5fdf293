//! Where the store keeps its files, and cleanup after a crash.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::store::temporary_directory::TemporaryDirectory;
use crate::store::unreadable::{Unreadable, read_record};
use crate::{Error, Image, ImageId};

/// The images found when a store is opened.
pub(crate) struct Recovered {
    pub(crate) images: BTreeMap<ImageId, Image>,
    pub(crate) unreadable: Vec<Unreadable>,
}

/// Images with the time at which their record was written, and images whose record cannot be read.
type Records = (Vec<(SystemTime, Image)>, Vec<Unreadable>);

/// The directory in which things are prepared before they become part of the store.
pub(crate) fn making(root: &Path) -> PathBuf {
    root.join("making")
}

/// Path of an image's configuration.
pub(crate) fn config(root: &Path, id: &ImageId) -> PathBuf {
    root.join("configs").join(format!("{}.json", id.digits()))
}

/// Path of an unpacked layer.
pub(crate) fn layer(root: &Path, name: &str) -> PathBuf {
    root.join("layers").join(name)
}

/// Path of the information about a layer's archive that the unpacked files lack. Layers from older versions
/// have none.
pub(crate) fn archive(root: &Path, name: &str) -> PathBuf {
    root.join("archives").join(name)
}

/// The outline in a layer's archive directory (see `layers/outline/`).
pub(crate) fn outline(archive: &Path) -> PathBuf {
    archive.join("outline.gz")
}

/// Moves an unpacked layer, already synced to disk, to its place. If the layer exists, the existing one is
/// kept: it is identical, and containers may be using it.
pub(crate) fn put_in(root: &Path, name: &str, made: &Path, made_archive: Option<&Path>) -> Result<(), Error> {
    let (layer, archive) = (layer(root, name), archive(root, name));
    let place = || {
        if let Some(made) = made_archive.filter(|_| !archive.exists()) {
            fs::rename(made, &archive)?;
            skep_files::sync_parent(&archive)?;
        }
        if !layer.exists() {
            fs::rename(made, &layer)?;
            skep_files::sync_parent(&layer)?;
        }
        Ok(())
    };
    place().map_err(Error::file(format!("keep the layer {}", layer.display())))
}

/// Moves a layer to a temporary directory, so that a half-removed layer is not taken for a whole one.
pub(crate) fn take_out(root: &Path, name: &str, work: &TemporaryDirectory) -> Result<(), Error> {
    let (layer, archive) = (layer(root, name), archive(root, name));
    fs::rename(&layer, work.join(name)).map_err(Error::file(format!("remove {}", layer.display())))?;
    if archive.exists() {
        let to = work.join(&format!("{name}.archive"));
        fs::rename(&archive, to).map_err(Error::file(format!("remove {}", archive.display())))?;
    }
    Ok(())
}

fn record(root: &Path, id: &ImageId) -> PathBuf {
    root.join("images").join(format!("{}.json", id.digits()))
}

/// Writes an image's record and syncs it to disk.
pub(crate) fn write(root: &Path, image: &Image) -> Result<(), Error> {
    let path = record(root, &image.id);
    let failed = || Error::file(format!("write {}", path.display()));
    let bytes = serde_json::to_vec(image).map_err(|error| failed()(error.into()))?;
    skep_files::replace(&path, &bytes).map_err(failed())
}

/// Removes an image's record and syncs the removal to disk.
pub(crate) fn forget(root: &Path, id: &ImageId) -> Result<(), Error> {
    let path = record(root, id);
    let removed = fs::remove_file(&path).and_then(|()| skep_files::sync_parent(&path));
    removed.map_err(Error::file(format!("remove {}", path.display())))?;
    // Without a record the configuration is a leftover.
    let _ = fs::remove_file(config(root, id));
    Ok(())
}

/// Reads the records, and removes files that belong to no image. Files that may belong to an image with an
/// unreadable record are kept.
pub(crate) fn recover(root: &Path) -> Result<Recovered, Error> {
    let (mut images, unreadable) = read(root)?;
    settle_names(root, &mut images);
    let images: BTreeMap<ImageId, Image> =
        images.into_iter().map(|(_, image)| (image.id.clone(), image)).collect();
    let of_unreadable = unreadable.iter().filter_map(|one| one.layers.as_ref()).flatten();
    let layers = images.values().flat_map(|image| image.layers.iter().cloned());
    let layers = layers.chain(of_unreadable.map(|layer| layer.name.clone())).collect();
    if unreadable.iter().all(|one| one.layers.is_some()) {
        keep_only(root, "layers", &layers)?;
        keep_only(root, "archives", &layers)?;
    }
    let of_unreadable = unreadable.iter().filter_map(|one| one.path.file_name()?.to_str().map(str::to_owned));
    let configs = images.keys().map(|id| format!("{}.json", id.digits()));
    keep_only(root, "configs", &configs.chain(of_unreadable).collect())?;
    remove_leftover(&making(root));
    Ok(Recovered { images, unreadable })
}

/// All images, the most recently written first, and those that cannot be read.
fn read(root: &Path) -> Result<Records, Error> {
    let directory = root.join("images");
    let failed = || Error::file(format!("read {}", directory.display()));
    let (mut images, mut unreadable) = (Vec::new(), Vec::new());
    for entry in fs::read_dir(&directory).map_err(failed())? {
        let entry = entry.map_err(failed())?;
        let path = entry.path();
        match path.extension().and_then(|extension| extension.to_str()) {
            Some("json") => match read_record(root, &path) {
                Ok(image) => {
                    let written = entry.metadata().and_then(|found| found.modified());
                    images.push((written.unwrap_or(SystemTime::UNIX_EPOCH), image));
                }
                Err(damaged) => unreadable.push(damaged),
            },
            // The machine stopped while it was being written.
            Some("new") => remove_leftover(&path),
            // Not one of our files.
            _ => {}
        }
    }
    images.sort_by(|(a, _), (b, _)| b.cmp(a));
    Ok((images, unreadable))
}

/// After a crash while a name was moved, two images have it. The newer one keeps it.
fn settle_names(root: &Path, images: &mut [(SystemTime, Image)]) {
    let mut taken = BTreeSet::new();
    for (_, image) in images {
        let count = |image: &Image| image.references.len() + image.repository_digests.len();
        let before = count(image);
        image.references.retain(|name| taken.insert(name.clone()));
        image.repository_digests.retain(|name| taken.insert(name.clone()));
        if count(image) != before {
            // The next start comes to the same result.
            if let Err(error) = write(root, image) {
                tracing::warn!(%error, "cannot record that an image has lost a name");
            }
        }
    }
}

/// Removes everything else from one of the store's directories.
fn keep_only(root: &Path, dir: &str, names: &BTreeSet<String>) -> Result<(), Error> {
    let directory = root.join(dir);
    let failed = || Error::file(format!("tidy {}", directory.display()));
    for entry in fs::read_dir(&directory).map_err(failed())? {
        let entry = entry.map_err(failed())?;
        if entry.file_name().to_str().is_some_and(|name| names.contains(name)) {
            continue;
        }
        // It is moved first, so that a half-removed layer is not taken for a whole one. A full disk may not allow that.
        let aside = TemporaryDirectory::new(&making(root));
        if !aside.is_ok_and(|aside| fs::rename(entry.path(), aside.join("left")).is_ok()) {
            remove_leftover(&entry.path());
        }
    }
    Ok(())
}

/// What cannot be removed does not keep the store from opening. The next start tries again.
fn remove_leftover(path: &Path) {
    if let Err(error) = skep_files::remove(path) {
        tracing::warn!(%error, path = %path.display(), "cannot remove leftover files of the image store");
    }
}
