//! Loads images from archives.

use std::io::Read;

use skep_model::ImageReference;

use crate::description::config::ConfigFile;
use crate::description::digest;
use crate::incoming::archive::{self, Archived, Spool};
use crate::incoming::new_layers::{ExpectedLayer, NewLayers};
use crate::store::image_store::Layer;
use crate::{Error, ImageId, ImageStore};

/// An image from an archive: one value for each of its names, or a single one if it has no name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loaded {
    /// The image.
    pub id: ImageId,
    /// Its name.
    pub reference: Option<ImageReference>,
}

impl ImageStore {
    /// Loads all images of an archive that are for this machine's platform. The archive has the format of
    /// `docker save` or an OCI image layout, plain or compressed with gzip, bzip2, xz or zstd. Names that other images
    /// have move to the new ones. Either all images are loaded or none.
    ///
    /// # Errors
    /// When the archive cannot be read, is damaged or forged, has no image for this machine, or the store
    /// cannot be written.
    pub fn load(&self, archive: impl Read) -> Result<Vec<Loaded>, Error> {
        self.reported(self.take_out_of(archive))
    }

    fn take_out_of(&self, archive: impl Read) -> Result<Vec<Loaded>, Error> {
        let new_layers = NewLayers::new(self);
        let images = self.unpack_images(&new_layers, archive)?;
        let _change = new_layers.place()?;
        let mut loaded = Vec::new();
        for (image, layers) in images {
            let id = self.keep(&image.config, layers, &image.references)?;
            self.set_for_release(&id, false)?;
            if image.references.is_empty() {
                loaded.push(Loaded { id: id.clone(), reference: None });
            }
            let named = |reference| Loaded { id: id.clone(), reference: Some(reference) };
            loaded.extend(image.references.into_iter().map(named));
        }
        Ok(loaded)
    }

    /// The archive's images with their layers. Those that the store lacks are unpacked into `new_layers`.
    pub(crate) fn unpack_images(
        &self,
        new_layers: &NewLayers,
        archive: impl Read,
    ) -> Result<Vec<(Archived, Vec<Layer>)>, Error> {
        let work = self.temporary_directory()?;
        let spool = Spool::new(archive, &work.join("archive"))?;
        let with_layers = |image| bring(new_layers, &spool, &image).map(|layers| (image, layers));
        archive::images(&spool)?.into_iter().map(with_layers).collect()
    }
}

/// The image's layers; those that the store lacks are unpacked.
fn bring(new_layers: &NewLayers, spool: &Spool, image: &Archived) -> Result<Vec<Layer>, Error> {
    let config = ConfigFile::parse(&image.config)?;
    config.platform.check()?;
    let diff_ids = config.checked_diff_ids(image.layers.len())?;
    let mut layers = Vec::new();
    for (diff_id, archived) in diff_ids.iter().zip(&image.layers) {
        let layer = match new_layers.find(digest::digits(diff_id)?) {
            Some(layer) => layer,
            None => {
                let stated = ExpectedLayer {
                    name: &format!("'{}'", archived.name),
                    blob: archived.stated.as_ref().map(|(digest, size)| (digest.as_str(), *size)),
                    diff_id: Some(diff_id),
                };
                new_layers.unpack(spool.reader(archived.place), stated)?.0
            }
        };
        layers.push(layer);
    }
    Ok(layers)
}
