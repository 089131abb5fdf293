//! Tells the images that were built or fetched for releases from those of users, and finds the ones that have expired.

use std::collections::BTreeSet;
use std::fs;
use std::time::{Duration, SystemTime};

use skep_model::ImageName;

use crate::store::store_files;
use crate::{Error, Image, ImageId, ImageStore};

/// The images that a store had before a release's image was built or pulled. They keep their owners.
#[derive(Debug)]
pub struct KnownImages {
    store: ImageStore,
    ids: BTreeSet<ImageId>,
}

impl KnownImages {
    /// Marks the image as one for a release. If that fails, it merely stays. Blocks.
    pub fn mark_if_new(self, id: &str) {
        let (id, _change) = (ImageId(id.to_owned()), self.store.change());
        if !self.ids.contains(&id)
            && let Err(error) = self.store.set_for_release(&id, true)
        {
            tracing::debug!(%id, %error, "the image will stay after its release");
        }
    }
}

impl ImageStore {
    pub fn known_images(&self) -> KnownImages {
        KnownImages { store: self.clone(), ids: self.images().keys().cloned().collect() }
    }

    /// Notes that a user has asked for the image, so that it stays. Blocks.
    pub fn keep_for_user(&self, id: &str) {
        let _change = self.change();
        if let Err(error) = self.set_for_release(&ImageId(id.to_owned()), false) {
            tracing::warn!(id, %error, "cannot note that the image is to stay after its release");
        }
    }

    /// The lock on changes must be held.
    pub(crate) fn set_for_release(&self, id: &ImageId, for_release: bool) -> Result<(), Error> {
        let known = self.images().get(id).cloned();
        match known {
            Some(image) if image.for_release != for_release => self.write(Image { for_release, ..image }),
            _ => Ok(()),
        }
    }

    /// How long ago the image was last stored or used. Blocks.
    pub fn idle_time(&self, id: &ImageId, now: SystemTime) -> Duration {
        let last_use = fs::metadata(store_files::config(self.root(), id)).and_then(|found| found.modified());
        last_use.ok().and_then(|at| now.duration_since(at).ok()).unwrap_or_default()
    }

    /// The ids of the releases' images that are old and not needed, and of the caches of their builds.
    ///
    /// One with a name expires only once another image of its repository is needed, so a stack that is down finds its images again.
    pub fn expired(
        &self,
        is_old: impl Fn(&Image) -> bool,
        is_needed: impl Fn(&Image) -> bool,
    ) -> Vec<String> {
        let (caches, images): (Vec<Image>, Vec<Image>) =
            self.list().into_iter().partition(Image::is_build_layer);
        let in_use: BTreeSet<&str> =
            images.iter().filter(|image| is_needed(image)).flat_map(repositories).collect();
        let (mut expired, kept): (Vec<&Image>, Vec<&Image>) = images.iter().partition(|image| {
            let is_superseded = repositories(image).all(|repository| in_use.contains(repository));
            image.for_release && !is_needed(image) && is_superseded && is_old(image)
        });
        let kept: BTreeSet<&str> = kept.iter().map(|image| image.id.0.as_str()).collect();
        expired.extend(caches.iter().filter(|cache| cache.cache_of().is_some_and(|id| !kept.contains(id))));
        expired.into_iter().map(|image| image.id.0.clone()).collect()
    }
}

fn repositories(image: &Image) -> impl Iterator<Item = &str> {
    image.references.iter().chain(&image.repository_digests).map(|name| ImageName::split(name).repository)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BuildLayers;

    #[test]
    fn only_superseded_images_of_releases_expire() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let add = |content: &str, tag: &str| {
            let config = crate::description::config::ConfigFile::new(
                &crate::Config::default(),
                String::new(),
                Vec::new(),
                content.into(),
            );
            store.keep(&config.bytes().unwrap(), Vec::new(), &[tag.parse().unwrap()]).unwrap().0
        };
        let release = |content: &str, tag: &str| {
            let (known, id) = (store.known_images(), add(content, tag));
            known.mark_if_new(&id);
            id
        };
        add("of a user", "web:0");
        release("of a user", "web:0");
        store.tag(&release("tagged later", "web:1"), &"web:good".parse().unwrap()).unwrap();
        release("of a stack that is down", "blog:1");
        let mut old = [release("own tag", "web:2"), release("lost its tag", "web:3")];
        old.sort();
        let running = release("running", "web:3");

        assert_eq!(store.expired(|_| true, |image| image.id.0 == running), old);
        assert!(store.expired(|_| false, |image| image.id.0 == running).is_empty());
    }

    #[test]
    fn the_cache_of_a_build_goes_with_its_image_but_for_the_layers_that_later_builds_use() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let layer = |build: &BuildLayers, content: &str| {
            fs::create_dir(home.path().join(content)).unwrap();
            fs::write(home.path().join(content).join(content), content).unwrap();
            build.copy(&home.path().join(content)).unwrap()
        };
        let release = |build: BuildLayers, content: &str| {
            let (known, code) = (store.known_images(), layer(&build, content));
            let config = serde_json::json!({ "os": "linux" });
            let id = build.compose(config, std::slice::from_ref(&code), &["web".parse().unwrap()]).unwrap().0;
            build.remember(Some(&id)).unwrap();
            known.mark_if_new(&id);
            (id, code)
        };
        let (first, second) = (BuildLayers::new(&store), BuildLayers::new(&store));
        let compiler = layer(&first, "compiler");
        let (_, old_code) = release(first, "v1");
        assert!(second.has(&compiler));
        let (running, new_code) = release(second, "v2");
        store
            .prune(&store.expired(|_| true, |image| image.id.0 == running), |image| !image.for_release)
            .unwrap();
        assert_eq!(
            [compiler, old_code, new_code].map(|name| BuildLayers::new(&store).has(&name)),
            [true, false, true]
        );
    }
}
