//! Brings new layers into the store.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::PathBuf;

use parking_lot::{Mutex, MutexGuard};

use crate::description::digest::{self, Hashing};
use crate::layers::{outline, provenance, unpack};
use crate::store::image_store::Layer;
use crate::store::layer_hold::LayerHold;
use crate::store::store_files;
use crate::store::temporary_directory::TemporaryDirectory;
use crate::{Error, ImageStore};

/// Collects the layers of new images. Layers that the store has are protected from removal, others are
/// unpacked to a temporary place. Several threads can unpack at once. If it is dropped without
/// [`NewLayers::place`], nothing remains.
#[derive(Debug)]
pub(crate) struct NewLayers {
    store: ImageStore,
    hold: LayerHold,
    made: Mutex<BTreeMap<String, UnpackedLayer>>,
}

/// A layer that was unpacked.
#[derive(Debug)]
struct UnpackedLayer {
    layer: Layer,
    place: TemporaryDirectory,
}

/// The expected properties of a layer.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ExpectedLayer<'a> {
    /// The layer's name in errors.
    pub(crate) name: &'a str,
    /// Digest and size of the bytes as received.
    pub(crate) blob: Option<(&'a str, u64)>,
    /// The digest of the uncompressed archive.
    pub(crate) diff_id: Option<&'a str>,
}

impl NewLayers {
    pub(crate) fn new(store: &ImageStore) -> Self {
        Self { store: store.clone(), hold: LayerHold::new(store), made: Mutex::default() }
    }

    /// Finds a layer that is in the store or was just unpacked, and protects it from removal.
    pub(crate) fn find(&self, name: &str) -> Option<Layer> {
        let made = self.made().get(name).map(|made| made.layer.clone());
        made.or_else(|| self.hold.take(name))
    }

    /// The directory of a layer that was unpacked here, until it is moved to its place.
    pub(crate) fn place_of(&self, name: &str) -> Option<PathBuf> {
        self.made().get(name).map(|made| made.place.join("root")).filter(|place| place.exists())
    }

    /// Whether [`Self::find`] has found this layer in the store.
    pub(crate) fn has_found(&self, name: &str) -> bool {
        self.hold.has(name)
    }

    /// The layers that the store did not have.
    pub(crate) fn made_here(&self) -> Vec<Layer> {
        self.made().values().map(|made| made.layer.clone()).collect()
    }

    /// Takes over a layer that is unpacked already, in the directory `root` of a temporary directory.
    pub(crate) fn take(&self, place: TemporaryDirectory) -> Result<Layer, Error> {
        let archive = place.directory("archive")?;
        let unpacked = outline::measure(&place.join("root"), &store_files::outline(&archive))?;
        provenance::note_size(&archive, unpacked.archive_bytes)?;
        let layer = Layer { name: digest::digits(&unpacked.diff_id)?.to_owned(), bytes: unpacked.bytes };
        self.made().insert(layer.name.clone(), UnpackedLayer { layer: layer.clone(), place });
        Ok(layer)
    }

    /// Unpacks a layer, plain or compressed, and checks that it is the expected one.
    pub(crate) fn unpack(
        &self,
        blob: impl Read,
        stated: ExpectedLayer<'_>,
    ) -> Result<(Layer, String), Error> {
        let place = self.store.temporary_directory()?;
        let (root, archive) = (place.directory("root")?, place.directory("archive")?);
        let outline = store_files::outline(&archive);
        // One byte more than expected is enough to detect a blob that is too long.
        let limit = stated.blob.map_or(u64::MAX, |(_, size)| size.saturating_add(1));
        let failed = Cell::new(None);
        let mut source = Hashing::new(ErrorKeepingReader { source: blob, failed: &failed }.take(limit));
        let unreadable = |source| Error::Source { what: stated.name.to_owned(), source };
        let unpacked = unpack::unpack(self.store.binary(), &root, &outline, &mut source);
        if let Some(error) = failed.take() {
            return Err(unreadable(error));
        }
        if let Some((digest, size)) = stated.blob {
            // Checked first, because damaged bytes explain why unpacking failed.
            let (found, bytes) =
                source.finish().map_err(|error| unreadable(failed.take().unwrap_or(error)))?;
            check(stated.name, &format!("{size} bytes"), &format!("{bytes} bytes"))?;
            check(stated.name, digest, &found)?;
        }
        let unpacked = unpacked?;
        if let Some(diff_id) = stated.diff_id {
            check(&format!("{}, uncompressed,", stated.name), diff_id, &unpacked.diff_id)?;
        }
        if !unpacked.playable {
            std::fs::remove_file(&outline).map_err(Error::file(format!("remove {}", outline.display())))?;
        }
        provenance::note_implied(&archive, &unpacked.implied)?;
        provenance::note_size(&archive, unpacked.archive_bytes)?;
        let layer = Layer { name: digest::digits(&unpacked.diff_id)?.to_owned(), bytes: unpacked.bytes };
        self.made().insert(layer.name.clone(), UnpackedLayer { layer: layer.clone(), place });
        Ok((layer, unpacked.diff_id))
    }

    /// Moves the unpacked layers to their places and syncs them to disk. Returns the lock on changes; images
    /// with these layers must be added under it. Layers that somebody else added meanwhile are kept.
    pub(crate) fn place(&self) -> Result<MutexGuard<'_, ()>, Error> {
        let made = self.made();
        if !made.is_empty() {
            skep_files::sync_file_system(self.store.root())
                .map_err(Error::file("write the layers to disk"))?;
        }
        let change = self.store.change();
        for (name, made) in &*made {
            if self.hold.take(name).is_none() {
                let (root, archive) = (made.place.join("root"), made.place.join("archive"));
                store_files::put_in(self.store.root(), name, &root, Some(&archive))?;
                self.hold.add(&made.layer);
            }
        }
        Ok(change)
    }

    fn made(&self) -> MutexGuard<'_, BTreeMap<String, UnpackedLayer>> {
        self.made.lock()
    }
}

/// Stores the reason why reading failed. The unpacking process reports only that the layer ended too early.
struct ErrorKeepingReader<'a, R> {
    source: R,
    failed: &'a Cell<Option<io::Error>>,
}

impl<R: Read> Read for ErrorKeepingReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.source.read(buffer).map_err(|error| {
            let kind = error.kind();
            if kind != io::ErrorKind::Interrupted {
                self.failed.set(Some(error));
            }
            kind.into()
        })
    }
}

fn check(what: &str, expected: &str, found: &str) -> Result<(), Error> {
    if expected == found {
        return Ok(());
    }
    Err(Error::Mismatch { what: what.to_owned(), expected: expected.to_owned(), found: found.to_owned() })
}
