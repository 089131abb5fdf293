//! A repository, read through mirrors if there are any.

use std::path::Path;

use bytes::Bytes;
use reqwest::Method;

use crate::remote_repository::RemoteRepository;
use crate::transfer::REST;
use crate::{Blob, Descriptor, Error, Manifest};

/// The size limit in bytes for answers whose body is not used.
const REST_LIMIT: u64 = 1 << 20;

/// A repository of a registry, with the credentials for it. Cheap to clone.
///
/// Reads try the registry's mirrors first. Writes always go to the registry itself.
#[derive(Clone, Debug)]
pub struct Repository {
    mirrors: Vec<RemoteRepository>,
    origin: RemoteRepository,
}

impl Repository {
    pub(crate) fn new(mirrors: Vec<RemoteRepository>, origin: RemoteRepository) -> Self {
        Self { mirrors, origin }
    }

    /// Resolves a tag or digest.
    ///
    /// # Errors
    /// When it does not exist, may not be read, or the registry cannot be reached.
    pub async fn resolve(&self, reference: &str) -> Result<Descriptor, Error> {
        for mirror in self.mirrors() {
            match mirror.resolve(reference).await {
                Ok(found) => return Ok(found),
                Err(error) => pass_over(mirror, &error),
            }
        }
        self.origin.resolve(reference).await
    }

    /// Downloads the manifest or index of a tag or digest. It may have at most 4 MiB. Its digest and size are
    /// checked.
    ///
    /// # Errors
    /// As for [`resolve`](Self::resolve), and when the content is wrong.
    pub async fn manifest(&self, reference: &str) -> Result<Manifest, Error> {
        for mirror in self.mirrors() {
            match mirror.manifest(reference).await {
                Ok(found) => return Ok(found),
                Err(error) => pass_over(mirror, &error),
            }
        }
        self.origin.manifest(reference).await
    }

    /// Like [`manifest`](Self::manifest), but asks for the digest first, and downloads nothing if `cached` returns
    /// the content that has this digest.
    ///
    /// # Errors
    /// As for [`manifest`](Self::manifest).
    pub async fn manifest_unless_cached(
        &self,
        reference: &str,
        cached: &(dyn Fn(&str) -> Option<Vec<u8>> + Sync),
    ) -> Result<Manifest, Error> {
        for mirror in self.mirrors() {
            match mirror.manifest_unless_cached(reference, cached).await {
                Ok(found) => return Ok(found),
                Err(error) => pass_over(mirror, &error),
            }
        }
        self.origin.manifest_unless_cached(reference, cached).await
    }

    /// The content of a blob. The download starts with the first read.
    pub fn blob(&self, descriptor: &Descriptor) -> Blob {
        Blob::new(descriptor.clone(), self.mirrors().cloned(), self.origin.clone())
    }

    /// Whether the repository has a blob. Does not ask mirrors.
    ///
    /// # Errors
    /// When the registry gives no clear answer.
    pub async fn has_blob(&self, digest: &str) -> Result<bool, Error> {
        let origin = &self.origin;
        match origin.remote.fetch(&origin.ask_blob(Method::HEAD, digest)?, REST_LIMIT).await {
            Ok(_) => Ok(true),
            Err(Error::NotFound { .. } | Error::RepositoryNotFound { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Asks the registry to mount a blob from another of its repositories, whose path is `from`. Returns
    /// false if it did not, and then the blob must be pushed.
    ///
    /// # Errors
    /// When the registry refuses a push to this repository or cannot be reached.
    pub async fn mount_blob(&self, digest: &str, from: &str) -> Result<bool, Error> {
        self.origin.mount_blob(digest, from).await
    }

    /// Pushes a blob from a file. Calls `sent` with the number of bytes sent so far. The number falls if the
    /// upload has to start again.
    ///
    /// # Errors
    /// When the file cannot be read or does not match the descriptor, when the registry refuses it, or when
    /// the registry cannot be reached.
    pub async fn push_blob(
        &self,
        descriptor: &Descriptor,
        file: &Path,
        sent: &(dyn Fn(u64) + Send + Sync),
    ) -> Result<(), Error> {
        self.origin.push_blob(descriptor, file, sent).await
    }

    /// Pushes a manifest or index under a tag or its digest. Returns its digest.
    ///
    /// # Errors
    /// When the registry refuses it or cannot be reached.
    pub async fn push_manifest(
        &self,
        reference: &str,
        media_type: &str,
        bytes: Bytes,
    ) -> Result<String, Error> {
        self.origin.push_manifest(reference, media_type, bytes).await
    }

    /// All tags, in the registry's order. Does not ask mirrors, because they may know only some of the tags.
    ///
    /// # Errors
    /// When the repository does not exist, may not be read, or the registry cannot be reached.
    pub async fn tags(&self) -> Result<Vec<String>, Error> {
        self.origin.tags().await
    }

    fn mirrors(&self) -> impl Iterator<Item = &RemoteRepository> {
        self.mirrors.iter().filter(|mirror| !mirror.remote.is_resting())
    }
}

fn pass_over(mirror: &RemoteRepository, error: &Error) {
    if matches!(error, Error::Unreachable { .. } | Error::Certificate { .. }) {
        mirror.remote.rest(REST);
    }
}
