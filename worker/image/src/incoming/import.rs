//! Creates images from archives of a root file system.

use std::io::Read;

use jiff::Timestamp;
use skep_model::ImageReference;

use crate::description::changes;
use crate::description::config::ConfigFile;
use crate::incoming::new_layers::{ExpectedLayer, NewLayers};
use crate::{Config, Error, ImageId, ImageStore};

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
        reference: Option<ImageReference>,
        changes: &[String],
    ) -> Result<ImageId, Error> {
        let mut config = Config::default();
        changes::apply_all(&mut config, changes)?;
        let comment = "imported from a root file system".to_owned();
        let describe = |layer| ConfigFile::new(&config, Timestamp::now().to_string(), vec![layer], comment);
        self.reported(self.take_in(archive, reference, describe))
    }

    /// Creates an image that only holds files. It suits every platform, and has the same id on every node at any time.
    ///
    /// # Errors
    /// When the archive cannot be unpacked, or the store cannot be written.
    pub fn import_files(&self, archive: impl Read, label: (String, String)) -> Result<ImageId, Error> {
        let config = Config { labels: [label].into(), ..Config::default() };
        let describe = |layer| {
            let created = Timestamp::UNIX_EPOCH.to_string();
            let mut file = ConfigFile::new(&config, created, vec![layer], "files of a project".into());
            file.platform.architecture.clear();
            file
        };
        let known = self.known_images();
        let id = self.reported(self.take_in(archive, None, describe))?;
        known.mark_if_new(&id.0);
        Ok(id)
    }

    fn take_in(
        &self,
        archive: impl Read,
        reference: Option<ImageReference>,
        describe: impl FnOnce(String) -> ConfigFile,
    ) -> Result<ImageId, Error> {
        let new_layers = NewLayers::new(self);
        let (layer, diff_id) =
            new_layers.unpack(archive, ExpectedLayer { name: "the archive", ..ExpectedLayer::default() })?;
        let raw = describe(diff_id).bytes()?;
        let _change = new_layers.place()?;
        self.keep(&raw, vec![layer], reference.as_slice())
    }
}
