//! The layers that a build makes and needs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, BufWriter, ErrorKind, Read};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use serde_json::{Value, json};
use skep_model::ImageReference;

use crate::builds::building::CACHE_OF_LABEL;
use crate::description::config::ConfigFile;
use crate::description::digest;
use crate::incoming::new_layers::{ExpectedLayer, NewLayers};
use crate::layers::outline::write_plain;
use crate::store::image_store::Layer;
use crate::{BUILD_LABEL, Config, Error, ImageId, ImageStore};

/// The layers of one build. Until this is dropped, none of them is removed. They are written to disk together, when
/// an image is made of them or the build ends.
#[derive(Debug)]
pub struct BuildLayers {
    store: ImageStore,
    layers: NewLayers,
}

impl BuildLayers {
    /// Starts without layers.
    pub fn new(store: &ImageStore) -> Self {
        Self { store: store.clone(), layers: NewLayers::new(store) }
    }

    /// Whether this build has made a layer, or the store has it whole. Otherwise its step runs again.
    pub fn has(&self, name: &str) -> bool {
        self.layers.find(name).is_some() && !self.store.is_incomplete(name)
    }

    /// The directory with a layer's files.
    pub fn dir(&self, name: &str) -> PathBuf {
        self.layers.place_of(name).unwrap_or_else(|| self.store.layer(name))
    }

    /// Makes a layer of an archive, and returns its name.
    ///
    /// # Errors
    /// When the archive is damaged, or the disk fails.
    pub fn unpack(&self, archive: impl Read) -> Result<String, Error> {
        let stated = ExpectedLayer { name: "the new layer", ..ExpectedLayer::default() };
        let (layer, _) = self.store.reported(self.layers.unpack(archive, stated))?;
        Ok(layer.name)
    }

    /// Makes a layer of what overlayfs has written to a directory. The directory stays as it is.
    ///
    /// # Errors
    /// When the directory cannot be read, or the disk fails.
    pub fn copy(&self, dir: &Path) -> Result<String, Error> {
        let (reader, writer) = io::pipe().map_err(Error::file("open a pipe"))?;
        let (kept, written) = std::thread::scope(|scope| {
            let writing = scope.spawn(move || write_plain(dir, BufWriter::new(writer)));
            (self.unpack(reader), writing.join())
        });
        match written {
            // A broken pipe means that the other end failed, which says why.
            Ok(Err(error)) if kept.is_ok() || error.kind() != ErrorKind::BrokenPipe => {
                Err(Error::file(format!("read {}", dir.display()))(error))
            }
            _ => kept,
        }
    }

    /// The same, but takes the directory away if it is on the store's disk. Nothing may be mounted on it.
    ///
    /// # Errors
    /// As for [`BuildLayers::copy`].
    pub fn take(&self, dir: &Path) -> Result<String, Error> {
        let place = self.store.temporary_directory()?;
        match fs::rename(dir, place.join("root")) {
            Ok(()) => self.store.reported(self.layers.take(place)).map(|layer| layer.name),
            Err(error) if error.kind() == ErrorKind::CrossesDevices => self.copy(dir),
            Err(error) => Err(Error::file(format!("move {}", dir.display()))(error)),
        }
    }

    /// Makes an image of these layers, the lowest first. `config` is its whole configuration but for the layers.
    ///
    /// # Errors
    /// When a layer is gone, or the store cannot be written.
    pub fn compose(
        &self,
        mut config: Value,
        layers: &[String],
        names: &[ImageReference],
    ) -> Result<ImageId, Error> {
        let found = layers.iter().map(|name| self.sendable(name)).collect::<Result<Vec<_>, _>>()?;
        let diff_ids: Vec<String> = found.iter().map(|layer| format!("sha256:{}", layer.name)).collect();
        if let Some(fields) = config.as_object_mut() {
            fields.insert("rootfs".to_owned(), json!({ "type": "layers", "diff_ids": diff_ids }));
        }
        let raw = serde_json::to_vec(&config)
            .map_err(|error| Error::Archive(format!("the image's configuration: {error}")))?;
        let _change = self.layers.place()?;
        self.store.reported(self.store.keep(&raw, found, names))
    }

    /// The layer, or a copy of it if its archive cannot be restored. Other nodes check an image by its archives, so one such
    /// layer of a base image would keep the new image on this node.
    fn sendable(&self, name: &str) -> Result<Layer, Error> {
        let find = |name: &str| {
            self.layers
                .find(name)
                .ok_or_else(|| Error::Layer(format!("the layer {name} is gone: build again")))
        };
        let layer = find(name)?;
        if self.layers.place_of(name).is_some() {
            return Ok(layer);
        }
        // An earlier build may have made the copy.
        let sent = self.store.sent_layer(name)?;
        find(digest::digits(&sent.diff_id)?).or_else(|_| find(&self.copy(&self.dir(name))?))
    }

    /// Keeps the layers that this build made for later ones. An image with the label [`BUILD_LABEL`] holds them.
    ///
    /// `release` is the id of the image that was built, if that is for a release. The layers expire with it, so those that the build has
    /// found in the cache are kept once more.
    ///
    /// # Errors
    /// When the store cannot be written.
    pub fn remember(&self, release: Option<&str>) -> Result<(), Error> {
        let mut made = self.layers.made_here();
        let mut labels = BTreeMap::from([(BUILD_LABEL.to_owned(), "layers".to_owned())]);
        if let Some(id) = release {
            labels.insert(CACHE_OF_LABEL.to_owned(), id.to_owned());
            let mut inherited = self.found_in_other_caches(id);
            inherited.retain(|layer| made.iter().all(|own| own.name != layer.name));
            made.append(&mut inherited);
        }
        if made.is_empty() {
            return Ok(());
        }
        let config = Config { labels, ..Config::default() };
        let diff_ids = made.iter().map(|layer| format!("sha256:{}", layer.name)).collect();
        let comment = "layers for later builds".to_owned();
        let raw = ConfigFile::new(&config, Timestamp::now().to_string(), diff_ids, comment).bytes()?;
        let _change = self.layers.place()?;
        let cache = self.store.reported(self.store.keep(&raw, made, &[]))?;
        self.store.set_for_release(&cache, release.is_some())
    }

    /// The layers that this build has used, and that so far only the caches of other releases keep.
    fn found_in_other_caches(&self, release: &str) -> Vec<Layer> {
        let cached = |is_own: bool| {
            let layers = self
                .store
                .select(|image| ((image.cache_of()? == release) == is_own).then(|| image.layers.clone()));
            BTreeSet::from_iter(layers.into_iter().flatten())
        };
        let (own, others) = (cached(true), cached(false));
        others
            .difference(&own)
            .filter(|name| self.layers.has_found(name))
            .filter_map(|name| self.layers.find(name))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dir(home: &Path, name: &str) -> PathBuf {
        let dir = home.join(name);
        fs::create_dir(&dir).unwrap();
        fs::write(dir.join(name), name).unwrap();
        dir
    }

    #[test]
    fn a_layer_that_needs_files_below_it_is_not_packed_sent_or_reused() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let build = BuildLayers::new(&store);
        let layer = build.copy(&dir(home.path(), "a")).unwrap();
        let config = json!({ "architecture": "amd64", "os": "linux" });
        let id = build.compose(config, std::slice::from_ref(&layer), &[]).unwrap();
        let stored = store.layer(&layer);
        skep_files::Xattrs::At(&stored).set(b"trusted.overlay.impure", b"y").unwrap();
        skep_files::Xattrs::At(&stored.join("a")).set(b"trusted.overlay.metacopy", b"").unwrap();

        assert!(!BuildLayers::new(&store).has(&layer));
        for error in [store.send(&id.to_string()).unwrap_err(), build.copy(&stored).unwrap_err()] {
            assert!(error.to_string().contains("build the image again"), "{error}");
        }
    }

    #[test]
    fn an_image_is_made_of_changes_and_layers() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let build = BuildLayers::new(&store);
        let (a, b) = (dir(home.path(), "a"), dir(home.path(), "b"));
        let copied = build.copy(&b).unwrap();
        let layers = [build.take(&a).unwrap(), build.take(&b).unwrap()];
        assert_eq!(copied, layers[1], "both ways give the same layer");
        assert!(!a.exists() && build.has(&layers[0]) && !build.has("c"));
        assert_eq!(fs::read(build.dir(&layers[1]).join("b")).unwrap(), b"b");
        let config = json!({ "architecture": "amd64", "os": "linux", "config": { "Cmd": ["x"] } });
        let id = build.compose(config.clone(), &layers, &["shop:1".parse().unwrap()]).unwrap();
        let image = store.find("shop:1").unwrap();
        assert_eq!((image.id, image.layers, image.config.cmd), (id, layers.to_vec(), vec!["x".to_owned()]));
        assert_eq!(fs::read(build.dir(&layers[1]).join("b")).unwrap(), b"b");
        let gone = build.compose(config, &["c".to_owned()], &[]).unwrap_err().to_string();
        assert!(gone.contains("build again"), "{gone}");
        build.remember(None).unwrap();
        assert_eq!(store.list().iter().filter(|image| image.is_build_layer()).count(), 1);
        assert!(store.send("shop:1").unwrap().is_original());
    }

    #[test]
    fn an_image_can_be_sent_even_if_its_base_cannot() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let base = store.find(&crate::incoming::builtin::ensure(&store).unwrap().to_string()).unwrap();
        assert!(!store.send(&base.id.to_string()).unwrap().is_original());
        let config = json!({ "architecture": "amd64", "os": "linux" });
        let build = || BuildLayers::new(&store).compose(config.clone(), &base.layers, &[]).unwrap();
        let id = build();
        let sending = store.send(&id.to_string()).unwrap();
        assert!(
            sending.is_original() && store.layer_archive(&sending.layers()[0].diff_id).unwrap().is_some()
        );
        assert!(store.layers(sending.image())[0].join("etc/passwd").exists());
        assert_eq!(build(), id, "the same source gives the same image");
    }

    #[test]
    fn layers_stay_while_a_build_needs_them() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let first = BuildLayers::new(&store);
        let layer = first.take(&dir(home.path(), "a")).unwrap();
        first.remember(None).unwrap();
        drop(first);
        let second = BuildLayers::new(&store);
        assert!(second.has(&layer));
        let all: Vec<String> = store.list().iter().map(|image| image.id.to_string()).collect();
        assert_eq!(store.prune(&all, |_| false).unwrap().removed.len(), 1);
        assert!(second.dir(&layer).join("a").exists(), "the second build still needs it");
        let config = json!({ "architecture": "amd64", "os": "linux" });
        second.compose(config, std::slice::from_ref(&layer), &["kept".parse().unwrap()]).unwrap();
        drop(second);
        assert!(store.layer(&layer).join("a").exists());
        store.collect(0, |_| false).unwrap();
        assert!(!store.layer(&layer).exists());
    }
}
