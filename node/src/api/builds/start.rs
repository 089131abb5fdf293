//! The API's call that builds images.

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, TryStreamExt, stream};
use skep_api::{BuildEvent, BuildEvents, BuildHost, BuildKeys, HostError, HostErrorKind, ImageBuild, Upload};
use skep_build::{
    Base, BuildRequest, Channel, Keyring, Network, Output, Platform, Progress, Secret, decode_file,
    read_dockerfile,
};
use skep_engine::{BuildContext, BuildMachine, KeptContexts};
use skep_image::KnownImages;
use skep_macros::boxed_async;
use skep_runtime::Env;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio_util::io::{StreamReader, SyncIoBridge};

use super::confined::ConfinedBuild;
use crate::api::engine::{EngineAccess, refused};
use crate::api::images::store::NodeImages;
use crate::api::registries::calls::NodeRegistries;

/// How many lines of progress may wait for a slow client. Beyond that, the build waits.
const LINES_WAITING: usize = 64;
/// For how long a build waits for the deployed image before it says so.
const SILENT_WAIT: Duration = Duration::from_secs(3);

/// Builds images on this node.
#[derive(Debug)]
pub(crate) struct NodeBuilds {
    pub(crate) env: Env,
    pub(crate) engine: EngineAccess,
    pub(crate) images: Arc<NodeImages>,
    pub(crate) registries: Arc<NodeRegistries>,
}

impl NodeBuilds {
    /// Returns what to build, its context, and the id under which that is to be kept.
    async fn receive(
        &self,
        kept: &KeptContexts,
        build: ImageBuild,
        archive: Upload,
    ) -> Result<(BuildRequest, BuildContext, Option<String>), HostError> {
        let kept = super::contexts::take_kept(kept, &build)?;
        let archive = Box::pin(StreamReader::new(archive.into_stream()));
        let unpacked = self.images.receiving(move |images| {
            let (context, id) = super::contexts::unpack(images, kept, &build, SyncIoBridge::new(archive))?;
            Ok(request(&build, &context).map(|request| (request, context, id)))
        });
        unpacked.await?
    }
}

#[boxed_async]
impl BuildHost for NodeBuilds {
    async fn image_build(&self, build: ImageBuild, context: Upload) -> Result<BuildEvents, HostError> {
        let engine = self.engine.started().await?;
        let (access, keys) = (build.confined.clone(), build.keys.clone());
        let ImageBuild { bases, deployed, stack_images, quota, contexts, .. } = &build;
        let (bases, deployed, stack_images) = (bases.clone(), deployed.clone(), stack_images.clone());
        let (quota, contexts) = (quota.clone(), contexts.clone());
        let known = build.for_release.then(|| self.images.store.known_images());
        let network = named_network(&engine, &build.network)?;
        let (mut request, dir, keep_context) = self.receive(&engine.build_contexts, build, context).await?;
        let directories = super::contexts::add(&self.images, &mut request, contexts, keys.as_deref()).await?;
        let mut machine = BuildMachine::open(engine, dir, request.keyring.clone()).await.map_err(refused)?;
        machine.keep_context = keep_context;
        machine.bases = bases;
        machine.quota = quota;
        machine.network = network;
        let (sender, receiver) = channel(LINES_WAITING);
        let lines = ProgressSender(sender.clone());
        let (images, registries) = (Arc::clone(&self.images), Arc::clone(&self.registries));
        let env = self.env.clone();
        let building = async move {
            let names = request.names.clone();
            let confined = access.map(|access| ConfinedBuild {
                machine: &machine,
                access,
                stack_images,
                registries,
                keys,
            });
            let host = confined.as_ref().map_or(&machine as &dyn skep_build::BuildHost, |confined| confined);
            let steps = async {
                if let Some(image) = &deployed
                    && !request.no_cache
                {
                    request.deployed = deployed_image(&env, &machine, image, &lines).await;
                }
                skep_build::build(request, host, &lines).await
            };
            let outcome = tokio::select! {
                outcome = steps => Some(outcome),
                () = sender.closed() => None,
            };
            let release = match &outcome {
                Some(Ok(built)) if known.is_some() => Some(built.id.clone()),
                _ => None,
            };
            machine.close(release).await;
            // Fails if the daemon is stopping.
            let _ = skep_runtime::spawn_blocking(move || drop(directories)).await;
            let Some(outcome) = outcome else { return };
            if let Ok(built) = &outcome {
                note_built(&images, &built.id, &names, known).await;
            }
            let last = outcome.map_or_else(
                |error| BuildEvent::Failed(error.to_string()),
                |built| BuildEvent::Built(built.id),
            );
            // Fails if the client has disconnected.
            let _ = sender.send(last).await;
        };
        self.env.spawn("build", building).detach();
        let next = |mut receiver: Receiver<_>| async { receiver.recv().await.map(|line| (line, receiver)) };
        Ok(stream::unfold(receiver, next).boxed())
    }

    async fn builds_prune(&self) -> Result<(Vec<String>, u64), HostError> {
        self.engine.started().await?.prune_builds().await.map_err(refused)
    }
}

/// The network of this node that a build asks for; none if it asks for one that every node has.
fn named_network(engine: &skep_engine::Engine, name: &str) -> Result<Option<String>, HostError> {
    if ["", "default", "bridge", "none", "host"].contains(&name) {
        return Ok(None);
    }
    if !engine.networks.all().iter().any(|it| it.spec.name == name || it.id.to_string() == name) {
        let text = format!(
            "network {name} not found on this node: use default, none, host, or one with the driver bridge"
        );
        return Err(HostError::new(HostErrorKind::Invalid, text));
    }
    Ok(Some(name.to_owned()))
}

/// `known` is set if the image is built for a release.
async fn note_built(images: &NodeImages, id: &str, names: &[String], known: Option<KnownImages>) {
    names.iter().for_each(|name| images.announce("tag", id, Some(name)));
    let (store, id) = (images.store.clone(), id.to_owned());
    let note = move || match known {
        Some(known) => known.mark_if_new(&id),
        None => store.keep_for_user(&id),
    };
    // Fails if the daemon is stopping.
    let _ = images.env.spawn_blocking("image record", note).await;
}

/// Gets the image that runs, and says so if that holds up the build.
async fn deployed_image(
    env: &Env,
    machine: &BuildMachine,
    image: &str,
    lines: &ProgressSender,
) -> Option<Base> {
    let name = image.split('@').next().unwrap_or(image);
    let mut fetching = std::pin::pin!(machine.deployed_image(image));
    let fetched = match env.timeout(SILENT_WAIT, &mut fetching).await {
        Ok(fetched) => fetched,
        Err(_) => {
            let waiting = format!(
                "waiting for another node to send the deployed {name}, to keep it if its source is unchanged"
            );
            lines.report(Progress::Warning(&waiting)).await;
            fetching.await
        }
    };
    if fetched.is_none() {
        let missing = format!(
            "cannot get the deployed {name}, so the new image replaces it even if its source is unchanged"
        );
        lines.report(Progress::Warning(&missing)).await;
    }
    fetched
}

/// Blocks.
fn request(build: &ImageBuild, context: &BuildContext) -> Result<BuildRequest, HostError> {
    let invalid = |text: String| HostError::new(HostErrorKind::Invalid, text);
    Platform::default()
        .check(build.platform.as_deref().unwrap_or_default())
        .map_err(|error| invalid(error.to_string()))?;
    let read = match &build.file {
        Some(file) => decode_file(&file.dockerfile, &build.dockerfile)
            .and_then(|text| Ok((text, Some(decode_file(&file.ignore, ".dockerignore")?)))),
        None => read_dockerfile(context.directory.path(), &build.dockerfile),
    };
    let (dockerfile, ignore) = read.map_err(|error| invalid(error.to_string()))?;
    Ok(BuildRequest {
        context: context.directory.path().to_owned(),
        context_digests: context.digests.clone(),
        dockerfile,
        ignore,
        target: build.target.clone(),
        args: build.args.clone(),
        labels: build.labels.clone(),
        names: build.names.clone(),
        no_cache: build.no_cache,
        pull: build.pull,
        cache_from: build.cache_from.clone(),
        inline_cache: build.inline_cache
            || !build.cache_from.is_empty()
            || matches!(build.args.get("BUILDKIT_INLINE_CACHE"), Some(Some(on)) if on == "1" || on == "true"),
        keyring: build.keys.clone().map(|keys| Arc::new(ClientKeys(keys)) as Arc<dyn Keyring>),
        network: match build.network.as_str() {
            "none" => Network::None,
            "host" => Network::Host,
            _ => Network::Default,
        },
        extra_hosts: build.extra_hosts.clone(),
        ..BuildRequest::default()
    })
}

/// Asks the client for secrets and logins.
struct ClientKeys(Arc<dyn BuildKeys>);

#[boxed_async]
impl Keyring for ClientKeys {
    async fn has_agent(&self, id: &str) -> bool {
        self.0.has_agent(id).await
    }

    async fn forward_agent(&self, id: &str, command: tokio::net::UnixStream) {
        if let Err(error) = self.0.forward_agent(id, command).await {
            tracing::debug!(%error, "a build's connection to an SSH agent has ended");
        }
    }

    async fn secret(&self, id: &str) -> Option<Secret> {
        self.0.secret(id).await.map(Secret)
    }

    async fn login(&self, registry: &str) -> Option<Secret> {
        let login = self.0.login(registry).await.filter(|login| !login.is_empty())?;
        serde_json::to_vec(&login).ok().map(Secret)
    }
}

/// Sends the progress to the client.
struct ProgressSender(Sender<BuildEvent>);

#[boxed_async]
impl Output for ProgressSender {
    async fn report(&self, progress: Progress<'_>) {
        let event = match progress {
            Progress::Started(step) => BuildEvent::Started { step: step.id, name: step.to_string() },
            Progress::Cached { id } => BuildEvent::Cached { step: id },
            Progress::Line { id, channel, text } => {
                BuildEvent::Line { step: id, is_error: channel == Channel::Stderr, text: text.to_owned() }
            }
            Progress::Finished { id } => BuildEvent::Finished { step: id },
            Progress::Warning(text) => BuildEvent::Warning(text.to_owned()),
        };
        // Fails if the client has disconnected; the build ends then.
        let _ = self.0.send(event).await;
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_build_waits_for_a_client_that_does_not_read() {
        let (sender, mut receiver) = channel(LINES_WAITING);
        let lines = ProgressSender(sender);
        let is_taken = || lines.report(Progress::Finished { id: 1 }).now_or_never().is_some();
        assert!((0..LINES_WAITING).all(|_| is_taken()) && !is_taken());
        assert_eq!(receiver.try_recv().unwrap(), BuildEvent::Finished { step: 1 });
        assert!(is_taken());
    }
}
