//! Finds a container's image on the node, or gets it from a registry or from other nodes.
//!
//! The managers know at once whether a node has an image that no registry has. So other nodes are asked first for
//! images that are named by their id or that a manager has. Other names come from a registry, if it has them: a
//! worker must not be able to replace them. If the registry fails, the image comes from a node that has pulled it.
//!
//! A task's assignment carries the login for its registry. `worker/transfer` pulls the image, and the task
//! reports how far the pull is. Before that, the command line has replaced the image's tag with a digest
//! (`cli/commands/workloads/src/pin.rs`), so that all nodes get the same image.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use skep_image::{Image, ImageStore, builtin};
use skep_model::{Content, ImageReference, PullPolicy, TaskMessage, is_builtin_image};
use skep_registry::Credentials;
use skep_runtime::{Env, Latest};
use skep_transfer::{PullRequest, Pulled, Transfer, TransferError, Transfers};

use super::pulls::FailedPulls;
use super::{ImageSearch, SwarmImages};
use crate::error::EngineError;

/// How often a task reports the progress of its pull: managers write each report to the store.
const PROGRESS_PAUSE: Duration = Duration::from_secs(5);

/// The image that a task needs, and how to get it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ImageRequest<'a> {
    /// The name that the service gives.
    pub(crate) image: &'a str,
    pub(crate) policy: PullPolicy,
    /// Docker's `AuthConfig` as JSON; empty when there is none.
    pub(crate) login: &'a Content,
    /// Whether a pulled image may go with its release. The base of a build stays.
    pub(crate) for_release: bool,
}

/// The images of this node, and the ways to get others.
#[derive(Debug)]
pub struct Images {
    env: Env,
    pub(crate) store: ImageStore,
    pub(crate) transfers: Transfers,
    failed_pulls: FailedPulls,
    pub(crate) swarm: Latest<Option<Arc<dyn SwarmImages>>>,
}

impl Images {
    pub(crate) fn new(env: Env, transfers: Transfers) -> Self {
        let store = transfers.images().clone();
        Self { env, store, transfers, failed_pulls: FailedPulls::default(), swarm: Latest::new(None) }
    }

    /// The directories of an image's layers, the topmost first.
    pub(crate) async fn layers(&self, image: &Image) -> Result<Vec<PathBuf>, EngineError> {
        let (store, image) = (self.store.clone(), image.clone());
        Ok(self.env.spawn_blocking("layers", move || store.layers(&image)).await?)
    }

    /// Finds the node's image with this name or id. The built-in image always exists.
    pub(crate) async fn find(&self, reference: &str) -> Result<Image, EngineError> {
        let (images, reference) = (self.store.clone(), reference.to_owned());
        let found = skep_runtime::spawn_blocking(move || {
            if is_builtin_image(&reference) {
                builtin::ensure(&images)?;
            }
            let image = images.find(&reference)?;
            images.used(&image.id);
            Ok::<_, skep_image::Error>(image)
        });
        Ok(found.await??)
    }

    /// Gets an image before any task needs it. `login` is Docker's `AuthConfig` as JSON.
    ///
    /// # Errors
    /// If neither its registry nor another node gives it.
    pub async fn prefetch(
        &self,
        image: &str,
        policy: PullPolicy,
        login: &Content,
    ) -> Result<(), EngineError> {
        let request = ImageRequest { image, policy, login, for_release: true };
        self.obtain(request, &Latest::new(TaskMessage::None)).await.map(drop)
    }

    /// Returns the image that a task needs; pulls it if necessary or if the policy says so. Progress is
    /// reported through `progress`.
    pub(crate) async fn obtain(
        &self,
        needed: ImageRequest<'_>,
        progress: &Latest<TaskMessage>,
    ) -> Result<Image, EngineError> {
        let here = self.find(needed.image).await;
        let is_final = is_builtin_image(needed.image) || (here.is_ok() && is_exact(needed.image));
        match (needed.policy, here) {
            (PullPolicy::Always, here) if !is_final => match (self.pull(needed, progress).await, here) {
                (Ok(image), _) => Ok(image),
                (Err(error), Ok(image)) => {
                    let image_name = needed.image;
                    tracing::warn!(image = image_name, %error, "the pull failed; the node's own image is used");
                    Ok(image)
                }
                (Err(error), Err(_)) => self.or_from_swarm(needed.image, error, progress).await,
            },
            (PullPolicy::Missing, Err(EngineError::Image(skep_image::Error::NotFound(_)))) => {
                if let Some(image) = self.image_of_swarm(needed.image, ImageSearch::Certain, progress).await?
                {
                    return Ok(image);
                }
                match self.pull(needed, progress).await {
                    // The node that has it may have told the managers only now.
                    Err(error) => self.or_from_swarm(needed.image, error, progress).await,
                    pulled => pulled,
                }
            }
            (_, here) => here,
        }
    }

    /// Gets an image from other nodes after a pull has failed with `error`.
    async fn or_from_swarm(
        &self,
        image: &str,
        error: EngineError,
        progress: &Latest<TaskMessage>,
    ) -> Result<Image, EngineError> {
        self.image_of_swarm(image, ImageSearch::Any, progress).await?.ok_or(error)
    }

    async fn pull(
        &self,
        needed: ImageRequest<'_>,
        progress: &Latest<TaskMessage>,
    ) -> Result<Image, EngineError> {
        // An id is not a name, so no registry knows it.
        let missing = || skep_image::Error::NotFound(needed.image.to_owned());
        let image: ImageReference = needed.image.parse().map_err(|_| missing())?;
        let request = PullRequest::new(image, login(needed.login));
        if let Some((next, reason)) = self.failed_pulls.next(&request, self.env.now()) {
            progress.set(TaskMessage::PullBackoff { image: needed.image.into(), error: reason.to_string() });
            self.env.sleep_until(next).await;
        }
        let known = self.store.known_images();
        let transfer = self.transfers.pull(request.clone());
        match self.follow(needed.image, &transfer, progress).await {
            Ok(pulled) => {
                self.failed_pulls.forget(&request);
                if needed.for_release {
                    let id = pulled.id.to_string();
                    self.env.spawn_blocking("image record", move || known.mark_if_new(&id)).await?;
                }
                self.find(&pulled.id.to_string()).await
            }
            Err(error) => {
                self.failed_pulls.note(&request, error.to_string(), self.env.now());
                Err(EngineError::Pull { image: needed.image.to_owned(), source: error })
            }
        }
    }

    /// Waits for the pull and reports its progress.
    async fn follow(
        &self,
        image: &str,
        transfer: &Transfer<Pulled>,
        progress: &Latest<TaskMessage>,
    ) -> Result<Pulled, Arc<TransferError>> {
        progress.set(TaskMessage::Pulling { image: image.into(), bytes: 0, total: 0 });
        loop {
            match self.env.timeout(PROGRESS_PAUSE, transfer.outcome()).await {
                Ok(outcome) => return outcome,
                Err(_) => {
                    let (bytes, total) = transfer.progress().snapshot().bytes();
                    if total > 0 {
                        progress.set(TaskMessage::Pulling { image: image.into(), bytes, total });
                    }
                }
            }
        }
    }

    /// Sets from where the engine gets images that no registry has; none outside a swarm.
    pub fn set_swarm_images(&self, source: Option<std::sync::Arc<dyn SwarmImages>>) {
        self.swarm.set(source);
    }

    /// Gets an image from other nodes; none if no other node has it. See [`SwarmImages::fetch`].
    pub(crate) async fn image_of_swarm(
        &self,
        name: &str,
        search: ImageSearch,
        progress: &Latest<TaskMessage>,
    ) -> Result<Option<Image>, EngineError> {
        let Some(source) = self.swarm.get() else { return Ok(None) };
        let fetched = source.fetch(name, search, progress).await;
        match fetched.map_err(|reason| EngineError::Fetch { image: name.to_owned(), reason })? {
            Some(id) => self.find(&id.to_string()).await.map(Some),
            None => Ok(None),
        }
    }
}

/// Whether the name has a digest or an id. No registry has another version of such an image.
fn is_exact(name: &str) -> bool {
    name.parse::<ImageReference>().is_ok_and(|reference| reference.digest().is_some())
}

/// Reads the login in the form that managers send.
fn login(content: &Content) -> Option<Credentials> {
    if content.0.is_empty() {
        return None;
    }
    let text = |value: &serde_json::Value, key: &str| {
        value.get(key).and_then(serde_json::Value::as_str).unwrap_or_default().to_owned()
    };
    let value: serde_json::Value = serde_json::from_slice(&content.0).ok()?;
    Some(Credentials {
        username: text(&value, "username"),
        password: text(&value, "password"),
        identity_token: text(&value, "identitytoken"),
        registry_token: text(&value, "registrytoken"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_name_with_a_digest_is_exact() {
        assert!(is_exact(&format!("example.com/app:1@sha256:{}", "1".repeat(64))));
        assert!(!is_exact("example.com/app:1"));
    }

    #[test]
    fn a_login_is_dockers_json() {
        assert_eq!(login(&Content::default()), None);
        let content = Content(br#"{"username":"ann","password":"x"}"#.to_vec());
        let read = login(&content).unwrap();
        assert_eq!((read.username.as_str(), read.password.as_str()), ("ann", "x"));
    }
}
