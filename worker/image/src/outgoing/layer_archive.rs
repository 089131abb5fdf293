//! Reads any part of a layer's archive out of the store.

use std::fs::File;
use std::io::Write;
use std::ops::Range;

use crate::description::digest;
use crate::layers::{extract, outline, provenance};
use crate::store::layer_hold::LayerHold;
use crate::store::store_files;
use crate::{Error, ImageStore};

/// The uncompressed archive of a layer, restored byte for byte as it was received. The layer is protected from
/// removal until this is dropped.
#[derive(Debug)]
pub struct LayerArchive {
    store: ImageStore,
    name: String,
    size: u64,
    _hold: LayerHold,
}

impl ImageStore {
    /// The archive with this digest; none if the store does not have the layer or cannot restore its archive.
    ///
    /// # Errors
    /// When the digest is malformed.
    pub fn layer_archive(&self, diff_id: &str) -> Result<Option<LayerArchive>, Error> {
        let name = digest::digits(diff_id)?.to_owned();
        let hold = LayerHold::new(self);
        if hold.take(&name).is_none() {
            return Ok(None);
        }
        let dir = store_files::archive(self.root(), &name);
        let size = provenance::size(&dir).filter(|_| store_files::outline(&dir).exists());
        Ok(size.map(|size| LayerArchive { store: self.clone(), name, size, _hold: hold }))
    }
}

impl LayerArchive {
    /// Size of the archive in bytes.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Writes these bytes of the archive. Several threads may call this at once. The bytes are not checked:
    /// files may have been changed on the disk.
    ///
    /// # Errors
    /// When files cannot be read, or `out` fails.
    pub fn write(&self, part: Range<u64>, out: &mut impl Write) -> Result<(), Error> {
        let path = self.store.layer(&self.name);
        let outline = store_files::outline(&store_files::archive(self.store.root(), &self.name));
        let directory = extract::open_directory(&path)?;
        let written = File::open(outline).and_then(|outline| outline::play(outline, &directory, part, out));
        written.map_err(Error::file(format!("write the archive of the layer {}", path.display())))
    }
}
