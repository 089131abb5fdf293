//! A target as someone sees it who has its credentials.

use std::sync::Arc;
use std::time::Duration;

use reqwest::Client;
use tokio::runtime::Handle;

use super::marker::Marker;
use super::top::TargetRoot;
use crate::{
    BucketSigner, Credentials, DirectoryStorage, Error, Location, Repository, Result, RetryPolicy, S3Storage,
    Storage, TargetKey,
};

/// For the calls that a user waits for and cannot cancel.
const BRIEF: RetryPolicy =
    RetryPolicy { attempts: 3, pause: Duration::from_millis(250), stall: Duration::from_secs(10) };

/// No repository may lie inside another: whoever may write the outer one could change the inner one.
#[derive(Debug, Clone)]
pub struct Target {
    location: Location,
    credentials: Option<Credentials>,
    handle: Handle,
    client: Client,
}

impl Target {
    pub fn new(location: Location, credentials: Option<Credentials>, handle: Handle, client: Client) -> Self {
        Self { location, credentials, handle, client }
    }

    pub fn location(&self) -> &Location {
        &self.location
    }

    /// Tries the target, marks it if it is new, and returns its key: the given one, or else a new one.
    ///
    /// # Errors
    /// [`Error::KeyNeeded`] or [`Error::WrongKey`] if it has been used; others if it does not work.
    pub fn prepare(&self, key: Option<&TargetKey>) -> Result<TargetKey> {
        let top = self.top();
        match &top {
            TargetRoot::Directory(directory) => directory.create()?,
            // A list is the surest way to learn that the bucket is missing: some servers create it on a write.
            TargetRoot::Bucket(..) => drop(top.children("")?),
        }
        if let Some(marker) = Marker::read(top.storage())? {
            let key = key.ok_or(Error::KeyNeeded)?;
            marker.check(key)?;
            return top.probe().map(|()| key.clone());
        }
        top.check_by_repositories(key)?;
        top.probe()?;
        let key = key.cloned().unwrap_or_else(TargetKey::generate);
        Marker::new(&key).write(top.storage())?;
        Marker::read(top.storage())?.ok_or_else(|| self.no_target())?.check(&key)?;
        Ok(key)
    }

    /// Writes nothing.
    ///
    /// # Errors
    /// [`Error::WrongKey`], [`Error::NoTarget`], or others if it cannot be read.
    pub fn check_key(&self, key: &TargetKey) -> Result<()> {
        let top = self.top();
        Marker::read(top.storage())?.ok_or_else(|| self.no_target())?.check(key)
    }

    /// Opens the repository at this path.
    ///
    /// # Errors
    /// As [`Repository::open`].
    pub fn open(&self, key: &TargetKey, path: &str) -> Result<Repository> {
        Repository::open(self.storage(path), &key.repository(path))
    }

    /// The storage of the repository at this path.
    pub fn storage(&self, root: &str) -> Arc<dyn Storage> {
        match &self.location {
            Location::Directory(directory) => Arc::new(DirectoryStorage::new(directory, root)),
            Location::S3 { .. } => Arc::new(self.bucket(self.signer_below(Some(root)))),
        }
    }

    /// None for a directory.
    pub fn signer(&self, root: &str) -> Option<BucketSigner> {
        matches!(self.location, Location::S3 { .. }).then(|| self.signer_below(Some(root)))
    }

    /// The paths of all repositories, sorted.
    ///
    /// # Errors
    /// [`Error::NoTarget`], or others if it cannot be read.
    pub fn repositories(&self) -> Result<Vec<String>> {
        let top = self.top();
        Marker::read(top.storage())?.ok_or_else(|| self.no_target())?;
        top.repositories(usize::MAX)
    }

    fn top(&self) -> TargetRoot {
        match &self.location {
            Location::Directory(directory) => TargetRoot::Directory(DirectoryStorage::top(directory)),
            Location::S3 { .. } => {
                let signer = self.signer_below(None);
                TargetRoot::Bucket(self.bucket(signer.clone()).with_patience(BRIEF), Box::new(signer))
            }
        }
    }

    fn signer_below(&self, root: Option<&str>) -> BucketSigner {
        BucketSigner::below(&self.location, self.credentials.clone(), root)
    }

    fn bucket(&self, signer: BucketSigner) -> S3Storage {
        S3Storage::new(self.handle.clone(), self.client.clone(), Arc::new(signer))
    }

    fn no_target(&self) -> Error {
        Error::NoTarget(self.location.to_string())
    }
}
