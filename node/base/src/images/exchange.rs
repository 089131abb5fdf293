//! Tells managers which images this node has, and gets others from other nodes.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use skep_engine::{ImageSearch, SwarmImages};
use skep_exchange::{Exchange, ExchangeError, FetchProgress, ImageSource};
use skep_identity::LiveIdentity;
use skep_image::{BUILD_LABEL, Image, ImageId, ImageStore};
use skep_macros::boxed_async;
use skep_manager::{Contacts, images};
use skep_model::protocol::IMAGE_PORT;
use skep_model::{
    Check, Finding, FoundImage, HeldImage, ImageReference, NodeId, SwarmView, TaskMessage, Timestamp,
    is_builtin_image,
};
use skep_runtime::{Backoff, Env, Latest};

use super::pulled::{self, UnsendableImages};

/// First delay after the managers could not be reached; it grows.
const RETRY_FIRST: Duration = Duration::from_millis(500);
/// Longest such delay.
const RETRY_LONGEST: Duration = Duration::from_secs(15);
/// Delay before a change is reported, since several often come together.
const SETTLED: Duration = Duration::from_millis(20);
/// How often a task reports the progress: managers write each report to the store.
const PROGRESS_PAUSE: Duration = Duration::from_secs(5);
/// How long `skep doctor` shows that an image did not arrive.
const FAILURE_SHOWN: Duration = Duration::from_secs(600);
/// Delay before an image is looked up again whose nodes did not send it.
const ATTEMPT_PAUSE: Duration = Duration::from_secs(2);

/// This node's share in the images of services, while it is a member of a swarm.
#[derive(Debug)]
pub(crate) struct MemberImages {
    pub(crate) env: Env,
    pub(crate) exchange: Exchange,
    pub(crate) identity: LiveIdentity,
    pub(crate) managers: Latest<Vec<String>>,
    pub(crate) images: ImageStore,
    /// Changes with each change to the node's images.
    pub(crate) changed: Latest<u64>,
    pub(crate) unsendable: Arc<UnsendableImages>,
    /// Why the last image did not arrive, and when.
    pub(crate) failure: Mutex<Option<(Timestamp, String)>>,
}

impl MemberImages {
    /// Tells managers which images this node has: whenever it connects to a leader, after each change, and at
    /// intervals. Has copies made where managers want them.
    pub(crate) async fn keep(self: Arc<Self>, swarm: Latest<Option<SwarmView>>) {
        let mut backoff = Backoff::new(RETRY_FIRST, RETRY_LONGEST);
        let mut unfit = Vec::new();
        loop {
            let (changed, connected) = (self.changed.get_versioned().0, swarm.get_versioned().0);
            let pause = match self.tell(&mut unfit).await {
                Ok(pause) => {
                    backoff.reset();
                    pause
                }
                Err(error) => {
                    tracing::debug!(%error, "cannot tell the managers which images this node has");
                    backoff.next_random_wait(self.env.random().fraction())
                }
            };
            tokio::select! {
                biased;
                _ = self.changed.changed(changed) => {}
                _ = swarm.changed(connected) => {}
                () = self.env.sleep(pause) => {}
            }
            self.env.sleep(SETTLED).await;
        }
    }

    /// Reports the images and returns when to do so again. `unfit` are nodes that could not take a copy.
    async fn tell(&self, unfit: &mut Vec<NodeId>) -> Result<Duration, skep_manager::NoLeader> {
        let held: Vec<HeldImage> = self.images.select(|image| is_offered(image).then(|| held(image)));
        let pulled = pulled::report(&self.images);
        let duties = images::report(&self.contacts(), self.exchange.port(), &held, &pulled, unfit).await?;
        unfit.clear();

        let (unsendable, store) = (Arc::clone(&self.unsendable), self.images.clone());
        let sendable =
            self.env.spawn_blocking("images", move || unsendable.sort_out(&store, duties.pulled_copies));
        let of_registries =
            sendable.await.unwrap_or_default().into_iter().map(|copy| (copy, ImageSource::Registry));
        let copies: Vec<_> =
            duties.copies.into_iter().map(|copy| (copy, ImageSource::Node)).chain(of_registries).collect();
        for (copy, source) in copies {
            if let Err(error) = self.exchange.give(&copy, source).await {
                tracing::warn!(
                    image = copy.name, node = %copy.to.node, address = copy.to.address, %error,
                    "a node could not be asked to keep a copy of an image that only this node has"
                );
                unfit.push(copy.to.node);
            }
        }
        Ok(duties.again)
    }

    fn contacts(&self) -> Contacts {
        Contacts::new(self.identity.clone(), self.managers.get())
    }

    /// Gets the image, and shows the progress.
    async fn get(
        &self,
        found: &FoundImage,
        source: ImageSource,
        name: &str,
        progress: &Latest<TaskMessage>,
    ) -> Result<ImageId, ExchangeError> {
        progress.set(TaskMessage::Fetching { image: name.into(), bytes: 0, total: 0 });
        let moved = FetchProgress::default();
        let repository = name.parse::<ImageReference>().ok();
        let mut fetching = std::pin::pin!(self.exchange.fetch(found, source, repository.as_ref(), &moved));
        loop {
            match self.env.timeout(PROGRESS_PAUSE, &mut fetching).await {
                Ok(outcome) => return outcome,
                Err(_) => {
                    let (bytes, total) = moved.bytes();
                    progress.set(TaskMessage::Fetching { image: name.into(), bytes, total });
                }
            }
        }
    }
}

#[boxed_async]
impl SwarmImages for MemberImages {
    async fn fetch(
        &self,
        image: &str,
        search: ImageSearch,
        progress: &Latest<TaskMessage>,
    ) -> Result<Option<ImageId>, String> {
        let fetched = self.look_for(image, search, progress).await.map_err(|error| error.to_string());
        let failure = fetched.as_ref().err().map(|reason| (self.env.now(), reason.clone()));
        *self.failure() = failure;
        fetched
    }

    fn findings(&self) -> Vec<Finding> {
        let mut findings = self.unsendable.findings();
        if let Some((at, reason)) = &*self.failure()
            && self.env.now().since(*at) < FAILURE_SHOWN
        {
            let title = "cannot get an image from other nodes";
            let fix = "fix the cause; the node retries automatically";
            findings.push(Finding::fault(Check::Network, title).cause(reason.clone()).fix(fix));
        }
        let port = self.exchange.port();
        if port != IMAGE_PORT {
            let title =
                format!("this node sends images to other nodes on TCP port {port}, not on {IMAGE_PORT}");
            let fix =
                format!("open TCP port {port} for all nodes, or free {IMAGE_PORT} and restart the daemon");
            findings.push(
                Finding::warning(Check::Network, title).cause("another program uses the usual port").fix(fix),
            );
        }
        findings
    }
}

impl MemberImages {
    /// Asks managers where the image is, and gets it.
    async fn look_for(
        &self,
        image: &str,
        search: ImageSearch,
        progress: &Latest<TaskMessage>,
    ) -> Result<Option<ImageId>, ExchangeError> {
        let mut failed = None;
        loop {
            let (found, source) = self.locate(image, search).await.unwrap_or_else(|error| {
                tracing::debug!(image, %error, "no manager says which nodes have the image");
                (FoundImage::default(), ImageSource::Node)
            });
            if found.holders.is_empty() || (search == ImageSearch::Certain && !found.certain) {
                return failed.map_or(Ok(None), Err);
            }
            match self.get(&found, source, image, progress).await {
                // Managers soon know which nodes are left. After a second failure, the task's next attempt goes on.
                Err(error @ ExchangeError::Peers(_)) if failed.is_none() => failed = Some(error),
                outcome => return outcome.map(Some),
            }
            self.env.sleep(ATTEMPT_PAUSE).await;
        }
    }

    async fn locate(
        &self,
        image: &str,
        search: ImageSearch,
    ) -> Result<(FoundImage, ImageSource), skep_manager::NoLeader> {
        let contacts = self.contacts();
        let built = images::find(&contacts, &wanted(image)).await?;
        // Once the registry has failed, what nodes have pulled from it ranks above a name that a worker has given.
        if search == ImageSearch::Any
            && !built.certain
            && let Ok(pulled) = images::find_pulled(&contacts, image).await
            && !pulled.holders.is_empty()
        {
            return Ok((pulled, ImageSource::Registry));
        }
        Ok((built, ImageSource::Node))
    }

    fn failure(&self) -> MutexGuard<'_, Option<(Timestamp, String)>> {
        self.failure.lock()
    }
}

/// An image that no registry has: one of this node, or else one of another node. With `certain`, see
/// [`ImageSearch::Certain`].
pub async fn find(
    env: &Env,
    store: &ImageStore,
    contacts: Option<Contacts>,
    name: &ImageReference,
    certain: bool,
) -> Option<FoundImage> {
    let images = (store.clone(), name.to_string());
    let own = env.spawn_blocking("images", move || images.0.find(&images.1)).await.ok()?;
    if let Ok(own) = own {
        let repository = format!("{}@", name.repository());
        let is_pushed = |known: &String| known.starts_with(&repository) && !known.ends_with(own.id.digits());
        let is_local = match ImageId::in_name(name).as_ref() == Some(&own.id) {
            true => !own.repository_digests.iter().any(is_pushed),
            false => own.local_names().any(|known| *known == name.canonical()),
        };
        let HeldImage { id, platform, .. } = held(&own);
        return is_local.then(|| FoundImage { id, platform, certain: true, holders: Vec::new() });
    }
    let contacts = contacts?;
    let found = images::find(&contacts, &wanted(&name.to_string())).await.ok()?;
    (!found.id.is_empty() && (found.certain || !certain)).then_some(found)
}

/// What managers know an image by that a service names like this: its id, or else its canonical name.
fn wanted(name: &str) -> String {
    match name.parse::<ImageReference>() {
        Ok(name) => name.digest().map_or_else(|| name.canonical(), str::to_owned),
        Err(_) => format!("sha256:{}", name.strip_prefix("sha256:").unwrap_or(name)),
    }
}

/// Whether other nodes may need the image from this one. Every node has the built-in image, and layers that are
/// kept for builds are only for this node.
fn is_offered(image: &Image) -> bool {
    image.is_local()
        && !image.config.labels.contains_key(BUILD_LABEL)
        && !image.references.iter().any(|name| is_builtin_image(name))
}

fn held(image: &Image) -> HeldImage {
    HeldImage {
        id: image.id.to_string(),
        names: image.local_names().cloned().collect(),
        platform: format!("{}/{}", if image.os.is_empty() { "linux" } else { &image.os }, image.architecture),
        created: image.created.clone(),
    }
}
