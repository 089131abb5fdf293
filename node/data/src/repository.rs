//! A repository as a worker sees it: the leader gives its key, and signs each request to a bucket.

use std::sync::Arc;

use skep_backup::{
    DirectoryStorage, Error, Location, RepositoryKey, Request, S3Storage, Signer, Storage, http_client,
};
use skep_manager::backups::OrderedRepository;
use skep_model::{BackupPlace, VolumeOrder, deadlines};
use tokio::runtime::Handle;

use crate::worker::Links;

/// The way to one repository of an order. Its calls block.
#[derive(Clone, Debug)]
pub(crate) struct RepositoryAccess {
    links: Links,
    runtime: Handle,
    ordered: OrderedRepository,
    path: String,
}

impl RepositoryAccess {
    pub(crate) fn new(links: &Links, order: &VolumeOrder, place: &BackupPlace) -> Self {
        let ordered = OrderedRepository::new(order, &place.volume);
        Self { links: links.clone(), runtime: Handle::current(), ordered, path: place.repository.clone() }
    }

    pub(crate) fn open(self) -> Result<(Arc<dyn Storage>, RepositoryKey), Error> {
        let (url, key) = self.runtime.block_on(self.granted())?;
        let storage: Arc<dyn Storage> = match Location::parse(&url, None)? {
            Location::Directory(directory) => Arc::new(DirectoryStorage::new(directory, &self.path)),
            bucket => Arc::new(S3Storage::new(self.runtime.clone(), http_client(&bucket)?, Arc::new(self))),
        };
        Ok((storage, RepositoryKey::from_bytes(&key)?))
    }

    /// Waits through an election.
    async fn granted(&self) -> Result<(String, Vec<u8>), Error> {
        let env = &self.links.env;
        let end = env.uptime() + deadlines::CLIENT_PATIENCE;
        loop {
            match self.ordered.open(&self.links.contacts()).await {
                Ok(answer) => return answer.map_err(Error::Invalid),
                Err(_) if env.uptime() < end => env.sleep(deadlines::MANAGERS_ASKED_AGAIN).await,
                Err(error) => {
                    return Err(Error::other(format!("no manager gives access to the backups: {error}")));
                }
            }
        }
    }
}

impl Signer for RepositoryAccess {
    fn sign(&self, request: &Request) -> Result<String, Error> {
        let request = serde_json::to_vec(request).map_err(Error::other)?;
        let answer = self.runtime.block_on(self.ordered.sign(&self.links.contacts(), &request));
        answer
            .map_err(|error| Error::other(format!("no manager gives access to the backups: {error}")))?
            .map_err(Error::Invalid)
    }
}
