//! Runs pulls and pushes, and limits how many layers are transferred at the same time.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::{BoxFuture, Shared, WeakShared};
use parking_lot::Mutex;
use skep_image::ImageStore;
use skep_model::ImageReference;
use skep_registry::{Credentials, Descriptor, Registries};
use tokio::sync::Semaphore;
use tokio_util::task::AbortOnDropHandle;

use crate::manifests::Manifests;
use crate::progress::Progress;
use crate::pull::{self, PullRequest, Pulled};
use crate::push::{self, PushRequest, Pushed};
use crate::{TransferError, manifest};

/// Maximum number of layers transferred at the same time in each direction. Each needs a thread, and the
/// daemon has only a few.
const AT_ONCE_MAX: usize = 6;

/// How many layers to transfer at the same time, counted over all transfers. The fields correspond to
/// dockerd's settings. Values above six count as six.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransferSettings {
    /// `max-concurrent-downloads`.
    pub downloads: usize,
    /// `max-concurrent-uploads`.
    pub uploads: usize,
}

impl Default for TransferSettings {
    fn default() -> Self {
        Self { downloads: 3, uploads: 5 }
    }
}

impl TransferSettings {
    fn allowed(self) -> Self {
        let allowed = |wanted: usize| wanted.clamp(1, AT_ONCE_MAX);
        Self { downloads: allowed(self.downloads), uploads: allowed(self.uploads) }
    }
}

/// The result of a transfer. The error is shared, since several callers may wait for it.
type Outcome<T> = Result<T, Arc<TransferError>>;

/// A running pull or push. It is cancelled when the last clone is dropped.
#[derive(Clone, Debug)]
pub struct Transfer<T: Clone> {
    progress: Progress,
    outcome: Shared<BoxFuture<'static, Outcome<T>>>,
}

impl<T: Clone + Send + Sync + 'static> Transfer<T> {
    fn start<F: Future<Output = Result<T, TransferError>> + Send + 'static>(
        work: impl FnOnce(Progress) -> F,
    ) -> Self {
        let progress = Progress::default();
        let task = AbortOnDropHandle::new(tokio::spawn(work(progress.clone())));
        let outcome = async move { task.await.unwrap_or(Err(TransferError::Stopped)).map_err(Arc::new) };
        Self { progress, outcome: outcome.boxed().shared() }
    }

    pub fn progress(&self) -> &Progress {
        &self.progress
    }

    /// Waits until the transfer ends.
    ///
    /// # Errors
    /// When the transfer failed. Incomplete data was removed.
    pub async fn outcome(&self) -> Outcome<T> {
        self.outcome.clone().await
    }
}

/// Moves images between registries and this node. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Transfers {
    pub(crate) images: ImageStore,
    pub(crate) registries: Registries,
    /// One permit for each layer that may be downloaded at the same time.
    pub(crate) downloads: Arc<Semaphore>,
    /// The same for uploads.
    pub(crate) uploads: Arc<Semaphore>,
    /// The limits that both have now.
    limits: Arc<Mutex<TransferSettings>>,
    running: Arc<Mutex<Vec<RunningPull>>>,
}

/// A running pull that other callers may join.
#[derive(Debug)]
struct RunningPull {
    request: PullRequest,
    progress: Progress,
    outcome: WeakShared<BoxFuture<'static, Outcome<Pulled>>>,
}

impl RunningPull {
    /// The pull, unless it has ended.
    fn join(&self) -> Option<Transfer<Pulled>> {
        let outcome = self.outcome.upgrade().filter(|outcome| outcome.peek().is_none())?;
        Some(Transfer { progress: self.progress.clone(), outcome })
    }
}

impl Transfers {
    /// Connects an image store with registries.
    pub fn new(images: ImageStore, registries: Registries, settings: TransferSettings) -> Self {
        let limits = settings.allowed();
        let permits = |number| Arc::new(Semaphore::new(number));
        let (downloads, uploads) = (permits(limits.downloads), permits(limits.uploads));
        let limits = Arc::new(Mutex::new(limits));
        Self { images, registries, downloads, uploads, limits, running: Arc::default() }
    }

    /// Changes how many layers are transferred at the same time. Running transfers are not interrupted.
    pub fn limit(&self, settings: TransferSettings) {
        let new = settings.allowed();
        let before = std::mem::replace(&mut *self.limits.lock(), new);
        resize(&self.downloads, before.downloads, new.downloads);
        resize(&self.uploads, before.uploads, new.uploads);
    }

    /// The node's image store.
    pub fn images(&self) -> &ImageStore {
        &self.images
    }

    /// One permit for each layer, or piece of one, that may be downloaded at the same time.
    pub fn downloads(&self) -> &Arc<Semaphore> {
        &self.downloads
    }

    /// The same for uploads.
    pub fn uploads(&self) -> &Arc<Semaphore> {
        &self.uploads
    }

    /// The registry client.
    pub fn registries(&self) -> &Registries {
        &self.registries
    }

    /// Starts to pull an image, or joins a running pull with the same request.
    pub fn pull(&self, request: PullRequest) -> Transfer<Pulled> {
        let mut running = self.running.lock();
        running.retain(|pull| pull.join().is_some());
        let known = running.iter().find(|pull| pull.request == request);
        if let Some(transfer) = known.and_then(RunningPull::join) {
            return transfer;
        }
        let (own, asked) = (self.clone(), request.clone());
        let transfer = Transfer::start(|progress| async move { pull::run(&own, &asked, &progress).await });
        if let Some(outcome) = transfer.outcome.downgrade() {
            running.push(RunningPull { request, progress: transfer.progress.clone(), outcome });
        }
        transfer
    }

    /// Starts to push an image to its registry.
    pub fn push(&self, request: PushRequest) -> Transfer<Pushed> {
        let own = self.clone();
        Transfer::start(|progress| async move { push::run(&own, &request, &progress).await })
    }

    /// All tags of the image's repository.
    ///
    /// # Errors
    /// When the registry does not list them.
    pub async fn tags(
        &self,
        image: &ImageReference,
        login: Option<Credentials>,
    ) -> Result<Vec<String>, TransferError> {
        let repository = self.registries.repository(image.domain(), image.path(), login);
        Ok(repository.tags().await?)
    }

    /// What an image's name points to now, and the platforms for which the image exists.
    ///
    /// # Errors
    /// When the registry has no such image or cannot be reached.
    pub async fn look_up(
        &self,
        image: &ImageReference,
        login: Option<Credentials>,
    ) -> Result<(Descriptor, Vec<crate::Platform>), TransferError> {
        let repository = self.registries.repository(image.domain(), image.path(), login);
        let (found, content) =
            Manifests { store: &self.images, repository: &repository, image }.root().await?;
        let platforms = match content {
            manifest::Content::Index(offers) => offers.into_iter().map(|offer| offer.platform).collect(),
            manifest::Content::Image(image) => vec![pull::platform_of(&repository, &image.config).await?],
        };
        Ok((found, platforms))
    }
}

/// Adds permits, or takes some away as soon as they are free.
fn resize(permits: &Arc<Semaphore>, before: usize, new: usize) {
    permits.add_permits(new.saturating_sub(before));
    let Ok(less) = u32::try_from(before.saturating_sub(new)) else { return };
    if less == 0 {
        return;
    }
    let permits = Arc::clone(permits);
    tokio::spawn(async move {
        if let Ok(taken) = permits.acquire_many_owned(less).await {
            taken.forget();
        }
    });
}
