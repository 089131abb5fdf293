//! Removes images to free disk space.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use crate::store::store_files;
use crate::{Error, Image, ImageId, ImageStore, Removed};

/// Shortest time between two recorded uses of an image.
const USE_NOTED_EVERY: Duration = Duration::from_secs(3600);

/// The result of removing many images.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pruned {
    /// The names and images that were removed.
    pub removed: Vec<Removed>,
    /// Size of the removed layers in bytes.
    pub freed_bytes: u64,
}

impl ImageStore {
    /// Records that the image is being used, so that [`ImageStore::collect`] removes others first. Cheap
    /// enough for every start of a container, because it writes at most once an hour. A crash may lose the
    /// record.
    pub fn used(&self, id: &ImageId) {
        let now = SystemTime::now();
        let path = store_files::config(self.root(), id);
        let last = fs::metadata(&path).and_then(|found| found.modified());
        let is_recent =
            |last: SystemTime| now.duration_since(last).is_ok_and(|since| since < USE_NOTED_EVERY);
        if !last.is_ok_and(is_recent) {
            // If this fails, the image may be removed earlier than others, which does no harm.
            let _ = File::options().write(true).open(&path).and_then(|file| file.set_modified(now));
        }
    }

    /// Removes images until all together use at most `limit_bytes` on the disk. Among unused images, the one
    /// whose last use is longest ago is removed first. Images whose layers are all needed by images in use
    /// are kept, because removing them would free nothing. `in_use` must not call the store.
    ///
    /// # Errors
    /// When files cannot be removed.
    pub fn collect(&self, limit_bytes: u64, in_use: impl Fn(&Image) -> bool) -> Result<Vec<Removed>, Error> {
        let change = self.change();
        let images = self.list();
        let layers = images.iter().flat_map(|image| image.layers.iter().zip(&image.layer_bytes));
        let mut total: u64 = layers.collect::<BTreeMap<_, _>>().into_values().sum();
        if total <= limit_bytes || !self.may_free_layers() {
            return Ok(Vec::new());
        }
        let (used, unused): (Vec<_>, Vec<_>) = images.iter().partition(|image| in_use(image));
        let needed: BTreeSet<&String> = used.iter().flat_map(|image| &image.layers).collect();
        let mut free: Vec<&Image> = unused;
        free.retain(|image| image.layers.iter().any(|layer| !needed.contains(layer)));
        free.sort_by_cached_key(|image| {
            let config = fs::metadata(store_files::config(self.root(), &image.id));
            config.and_then(|found| found.modified()).unwrap_or(SystemTime::UNIX_EPOCH)
        });
        let mut deletions = Vec::new();
        for image in free {
            if total <= limit_bytes {
                break;
            }
            let deletion = self.delete(image)?;
            total = total.saturating_sub(deletion.freed_bytes);
            deletions.push(deletion);
        }
        drop(change);
        Ok(deletions.iter().flat_map(|deletion| deletion.removed.clone()).collect())
    }

    /// Removes those of these images that exist and are not in use, with all their names. `in_use` must not
    /// call the store.
    ///
    /// # Errors
    /// When files cannot be removed.
    pub fn prune(&self, wanted: &[String], in_use: impl Fn(&Image) -> bool) -> Result<Pruned, Error> {
        let change = self.change();
        let mut deletions = Vec::new();
        for id in wanted {
            let image = self.images().get(&ImageId(id.clone())).cloned();
            if let Some(image) = image.filter(|image| !in_use(image)) {
                deletions.push(self.delete(&image)?);
            }
        }
        drop(change);
        let mut pruned = Pruned::default();
        for deletion in &deletions {
            pruned.removed.extend(deletion.removed.iter().cloned());
            pruned.freed_bytes += deletion.freed_bytes;
        }
        Ok(pruned)
    }
}
