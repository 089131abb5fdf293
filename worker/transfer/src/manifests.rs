//! Gets the manifests and indexes of an image. Each is downloaded once, since Docker Hub counts a download as a pull,
//! and a `HEAD` request not.

use skep_image::ImageStore;
use skep_model::ImageReference;
use skep_registry::{Descriptor, Manifest, Repository};

use crate::TransferError;
use crate::blocking::blocking;
use crate::manifest::{self, Content, PlatformManifest};

/// The most indexes that one index may refer to, directly or not.
const NESTED_MAX: usize = 32;

/// The manifests of one image.
pub(crate) struct Manifests<'a> {
    pub(crate) store: &'a ImageStore,
    pub(crate) repository: &'a Repository,
    pub(crate) image: &'a ImageReference,
}

impl Manifests<'_> {
    /// What the image's name points to now. The registry is always asked. Indexes inside an index are replaced by
    /// their images.
    pub(crate) async fn root(&self) -> Result<(Descriptor, Content), TransferError> {
        let reference = self.image.digest().or_else(|| self.image.tag()).unwrap_or("latest");
        let cached = |digest: &str| self.store.cached_manifest(digest);
        let found = self.repository.manifest_unless_cached(reference, &cached).await?;
        let content = match self.read(&found).await? {
            Content::Index(offers) => Content::Index(self.flattened(offers).await?),
            image @ Content::Image(_) => image,
        };
        Ok((found.descriptor, content))
    }

    /// What an entry of an index refers to.
    pub(crate) async fn part(&self, entry: &Descriptor) -> Result<Content, TransferError> {
        match self.store.cached_manifest(&entry.digest) {
            Some(bytes) => manifest::read(&self.image.to_string(), &bytes),
            None => self.read(&self.repository.manifest(&entry.digest).await?).await,
        }
    }

    async fn read(&self, found: &Manifest) -> Result<Content, TransferError> {
        let content = manifest::read(&self.image.to_string(), &found.bytes)?;
        let (store, bytes) = (self.store.clone(), found.bytes.clone());
        let cache = move || {
            store.cache_manifest(&bytes);
            Ok(())
        };
        blocking(cache).await?;
        Ok(content)
    }

    async fn flattened(
        &self,
        mut offers: Vec<PlatformManifest>,
    ) -> Result<Vec<PlatformManifest>, TransferError> {
        for _ in 0..=NESTED_MAX {
            let Some(at) = offers.iter().position(PlatformManifest::is_index) else { return Ok(offers) };
            let nested = offers.remove(at);
            if let Content::Index(inner) = self.part(&nested.manifest).await? {
                offers.splice(at..at, inner.into_iter().map(|offer| offer.inside(&nested)));
            }
        }
        let reason = format!("its index refers to more than {NESTED_MAX} other indexes");
        Err(TransferError::Manifest { image: self.image.to_string(), reason })
    }
}
