//! Creates images from archives of a root file system.

use std::io::Read;

use jiff::Timestamp;

use crate::config::ConfigFile;
use crate::new_layers::{ExpectedLayer, NewLayers};
use crate::{Config, Error, ImageId, ImageStore, Reference, changes};

impl ImageStore {
    /// Creates an image with one layer from an archive of a root file system, plain or compressed with gzip,
    /// bzip2, xz or zstd. The changes are Dockerfile instructions (`CMD`, `ENTRYPOINT`, `ENV`, `EXPOSE`, `HEALTHCHECK`,
    /// `LABEL`, `STOPSIGNAL`, `USER`, `VOLUME`, `WORKDIR`).
    ///
    /// # Errors
    /// When a change is not possible, the archive cannot be unpacked, or the store cannot be written.
    pub fn import(
        &self,
        archive: impl Read,
        reference: Option<Reference>,
        changes: &[String],
    ) -> Result<ImageId, Error> {
        let mut config = Config::default();
        changes::apply_all(&mut config, changes)?;
        self.reported(self.take_in(archive, reference, &config))
    }

    fn take_in(
        &self,
        archive: impl Read,
        reference: Option<Reference>,
        config: &Config,
    ) -> Result<ImageId, Error> {
        let new_layers = NewLayers::new(self);
        let (layer, diff_id) =
            new_layers.unpack(archive, ExpectedLayer { name: "the archive", ..ExpectedLayer::default() })?;
        let comment = "imported from a root file system".to_owned();
        let file = ConfigFile::new(config, Timestamp::now().to_string(), vec![diff_id], comment);
        let raw = file.bytes()?;
        let _change = new_layers.place()?;
        self.keep(&raw, vec![layer], reference.as_slice())
    }
}
