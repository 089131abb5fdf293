//! Tells the images that were built or fetched for releases from those of users, and finds the ones that have expired.

use std::collections::BTreeSet;
use std::fs;
use std::time::SystemTime;

use skep_model::ImageName;

use crate::{Error, Image, ImageId, ImageStore, store_files};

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

    /// The ids of the releases' images that are not needed, and were last stored or used before `unused_since`.
    ///
    /// One with a tag expires only once another image of its repository is needed, so a stack that is down finds its images again.
    pub fn expired(&self, unused_since: SystemTime, is_needed: impl Fn(&Image) -> bool) -> Vec<String> {
        let (needed, mut others): (Vec<Image>, Vec<Image>) = self.list().into_iter().partition(is_needed);
        let names = needed.iter().flat_map(|image| image.references.iter().chain(&image.repository_digests));
        let in_use: BTreeSet<&str> = names.map(|name| ImageName::split(name).repository).collect();
        let is_idle = |image: &Image| {
            let last_use =
                fs::metadata(store_files::config(self.root(), &image.id)).and_then(|found| found.modified());
            last_use.is_ok_and(|at| at < unused_since)
        };
        others.retain(|image| {
            let is_superseded =
                image.references.iter().all(|tag| in_use.contains(ImageName::split(tag).repository));
            image.for_release && is_superseded && is_idle(image)
        });
        others.into_iter().map(|image| image.id.0).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_superseded_images_of_releases_expire() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let add = |content: &str, tag: &str| {
            let config = crate::config::ConfigFile::new(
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

        let (now, hour) = (SystemTime::now(), Duration::from_secs(3600));
        assert_eq!(store.expired(now + hour, |image| image.id.0 == running), old);
        assert!(
            store.expired(now - hour, |image| image.id.0 == running).is_empty(),
            "a deployment may be on its way"
        );
    }
}
