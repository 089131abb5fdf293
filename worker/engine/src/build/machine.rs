//! The engine as the machine on which images are built.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use skep_build::{
    Base, BuildError, BuildHost, Channel, Download, Keyring, LayerId, NewImage, RunRequest, StepOutput, View,
};
use skep_image::{BuildLayers, Image};
use skep_macros::boxed_async;
use skep_model::{Content, ImageReference, PullPolicy, Quota, TaskMessage};
use skep_runtime::Latest;
use tokio::sync::OwnedRwLockReadGuard;

use super::BuildContext;
use crate::engine::Engine;
use crate::error::EngineError;
use crate::images::merged_view::{MergedView, view};
use crate::images::{ImageRequest, ImageSearch};

/// How long the result of a step is remembered, unless its layer goes first.
const STEP_KEPT: Duration = Duration::from_secs(30 * 24 * 3600);
/// How long a build waits for another node to send the image that is deployed.
const DEPLOYED_IMAGE_WAIT: Duration = Duration::from_secs(120);

/// Builds one image on this node.
#[derive(Debug)]
pub struct BuildMachine {
    pub(super) engine: Arc<Engine>,
    /// Results of steps, by key.
    steps: PathBuf,
    /// Directories of cache mounts.
    caches: PathBuf,
    layers: Arc<BuildLayers>,
    /// The files that the build may copy. Unless they are kept, they go before the image is synced, to save writing them.
    context: Mutex<Option<BuildContext>>,
    _running: OwnedRwLockReadGuard<()>,
    keyring: Option<Arc<dyn Keyring>>,
    /// Images that take the place of base images with their names, each as `NAME@ID`.
    pub bases: Vec<String>,
    /// The id under which its context is kept for the next build.
    pub keep_context: Option<String>,
    /// What its commands count against.
    pub quota: Option<Quota>,
    /// A network of this node, for the commands that ask for no other.
    pub network: Option<String>,
}

/// The directory with the results of steps.
pub(super) fn steps(engine: &Engine) -> PathBuf {
    engine.data_root.join("builds/steps")
}

/// The directory with those of cache mounts.
pub(super) fn caches(engine: &Engine) -> PathBuf {
    engine.data_root.join("builds/caches")
}

impl BuildMachine {
    /// Opens what earlier builds have left.
    ///
    /// # Errors
    /// When its directories cannot be made.
    pub async fn open(
        engine: Arc<Engine>,
        context: BuildContext,
        keyring: Option<Arc<dyn Keyring>>,
    ) -> Result<Self, EngineError> {
        // The layers of a build that runs are not in the store yet.
        let idle_at = Some(SystemTime::now()).filter(|_| engine.builds.try_write().is_ok());
        let running = Arc::clone(&engine.builds).read_owned().await;
        let machine = Self {
            steps: steps(&engine),
            caches: caches(&engine),
            layers: Arc::new(BuildLayers::new(&engine.images.store)),
            context: Mutex::new(Some(context)),
            _running: running,
            keyring,
            bases: Vec::new(),
            keep_context: None,
            quota: None,
            network: None,
            engine,
        };
        skep_runtime::spawn_blocking(move || machine.tidied(idle_at)).await?
    }

    /// The image that a Dockerfile gets under this name.
    pub fn base_name<'a>(&'a self, name: &'a str) -> &'a str {
        self.bases.iter().find(|base| ImageReference::is_pin_of(base, name)).map_or(name, String::as_str)
    }

    /// Makes the directories, and removes old results from them. Blocks.
    fn tidied(self, idle_at: Option<SystemTime>) -> Result<Self, EngineError> {
        for dir in [&self.steps, &self.caches] {
            // Commands may leave set-user-ID programs and devices in a cache.
            let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(dir);
            made.map_err(EngineError::file(format!("create {}", dir.display())))?;
        }
        let layers: BTreeSet<String> =
            self.engine.images.store.list().into_iter().flat_map(|image| image.layers).collect();
        if let Some(Err(error)) = idle_at.map(|now| forget_old(&self.steps, now, &layers)) {
            tracing::warn!(%error, "cannot remove old results of builds");
        }
        Ok(self)
    }

    /// Ends the build. Its layers are kept for later ones, also if it failed. `release` is the id of its image, if that is for a release.
    pub async fn close(self, release: Option<String>) {
        if let Some(id) = self.keep_context.clone()
            && let Some(context) = self.take_context()
        {
            self.engine.build_contexts.keep(&self.engine.env, id, context);
        }
        // Removing files may take long.
        let kept = skep_runtime::spawn_blocking(move || {
            drop(self.take_context());
            self.layers.remember(release.as_deref())
        });
        if let Ok(Err(error)) = kept.await {
            tracing::warn!(%error, "cannot keep the layers of a build for later ones");
        }
    }

    /// The image that a service runs, from this node or another. Without it, a build only makes a new one.
    pub async fn deployed_image(&self, name: &str) -> Option<Base> {
        let images = &self.engine.images;
        let image = match images.find(name).await {
            Ok(image) => image,
            Err(_) => {
                let progress = Latest::new(TaskMessage::None);
                let fetching = images.image_of_swarm(name, ImageSearch::Certain, &progress);
                let Ok(Ok(fetched)) = self.engine.env.timeout(DEPLOYED_IMAGE_WAIT, fetching).await else {
                    return None;
                };
                fetched?
            }
        };
        self.open_image(name, image).await.ok()
    }

    async fn open_image(&self, name: &str, image: Image) -> Result<Base, BuildError> {
        let (images, id) = (self.engine.images.store.clone(), image.id);
        let config = self.keep(move |_| images.raw_config(&id)).await?;
        let config = serde_json::from_slice(&config).map_err(BuildError::build_host)?;
        let layers: Vec<LayerId> = image.layers.into_iter().map(LayerId).collect();
        if !self.has(&layers).await {
            return Err(BuildError::build_host(format!(
                "the image {name} was removed a moment ago, or an older version of Skep has left files out of its \
                 layers: pull or build it again"
            )));
        }
        Ok(Base { config, layers })
    }

    /// The client's login for an image's registry. It is not asked without need, because that may prompt for a password.
    async fn login(&self, image: &str, fresh: bool) -> Option<Content> {
        if !fresh && self.engine.images.find(image).await.is_ok() {
            return None;
        }
        let reference: ImageReference = image.parse().ok()?;
        self.keyring.as_ref()?.login(reference.domain()).await.map(|login| Content(login.0))
    }

    /// Dropping it removes its files, which blocks.
    fn take_context(&self) -> Option<BuildContext> {
        self.context.lock().take()
    }

    /// Works with the layers in a thread.
    pub(super) async fn keep<T: Send + 'static>(
        &self,
        work: impl FnOnce(&BuildLayers) -> Result<T, skep_image::Error> + Send + 'static,
    ) -> Result<T, BuildError> {
        let layers = Arc::clone(&self.layers);
        let done = skep_runtime::spawn_blocking(move || work(&layers)).await;
        done.map_err(BuildError::build_host)?.map_err(BuildError::build_host)
    }
}

#[boxed_async]
impl BuildHost for BuildMachine {
    async fn base(&self, name: &str, fresh: bool, output: &StepOutput<'_>) -> Result<Base, BuildError> {
        let name = self.base_name(name);
        let policy = if fresh { PullPolicy::Always } else { PullPolicy::Missing };
        let (login, progress) =
            (self.login(name, fresh).await.unwrap_or_default(), Latest::new(TaskMessage::None));
        let obtained = self
            .engine
            .images
            .obtain(ImageRequest { image: name, policy, login: &login, for_release: false }, &progress);
        tokio::pin!(obtained);
        let mut seen = progress.get_versioned().0;
        let image = loop {
            tokio::select! {
                image = &mut obtained => break image.map_err(BuildError::build_host)?,
                (version, message) = progress.changed(seen) => {
                    seen = version;
                    output.line(Channel::Stderr, &message.to_string()).await;
                }
            }
        };
        self.open_image(name, image).await
    }

    async fn view(&self, layers: &[LayerId]) -> Result<Box<dyn View>, BuildError> {
        let dirs = self.dirs(layers).await?;
        let place =
            self.engine.exec_root.join("builds").join(format!("{:016x}", self.engine.env.random().id()));
        let made = skep_runtime::spawn_blocking(move || view(&dirs, &place)).await;
        let made: MergedView = made.map_err(BuildError::build_host)?.map_err(BuildError::build_host)?;
        Ok(Box::new(made))
    }

    async fn run(
        &self,
        layers: &[LayerId],
        command: RunRequest,
        output: &StepOutput<'_>,
    ) -> Result<Option<LayerId>, BuildError> {
        self.run_command(layers, command, output).await
    }

    async fn download(
        &self,
        url: &str,
        etag: Option<&str>,
        to: &Path,
        output: &StepOutput<'_>,
    ) -> Result<Option<Download>, BuildError> {
        self.download_file(url, etag, to, output).await
    }

    async fn store(&self, archive: Box<dyn Read + Send>) -> Result<LayerId, BuildError> {
        self.keep(move |layers| layers.unpack(archive)).await.map(LayerId)
    }

    async fn has(&self, layers: &[LayerId]) -> bool {
        layers.iter().all(|layer| self.layers.has(&layer.0))
    }

    async fn finish(&self, image: NewImage, names: &[String]) -> Result<String, BuildError> {
        let names = names.iter().map(|name| name.parse::<ImageReference>()).collect::<Result<Vec<_>, _>>();
        let names = names.map_err(BuildError::build_host)?;
        let layers: Vec<String> = image.layers.into_iter().map(|layer| layer.0).collect();
        let context = if self.keep_context.is_none() { self.take_context() } else { None };
        let compose = move |kept: &BuildLayers| {
            drop(context);
            kept.compose(image.config, &layers, &names)
        };
        let id = self.keep(compose).await?;
        Ok(id.to_string())
    }

    fn remembered(&self, key: &str) -> Option<String> {
        read_step(&self.steps.join(digits(key))).map(|(value, _)| value)
    }

    fn remember(&self, key: &str, value: &str, about: Option<&LayerId>) {
        let text = about.map_or_else(|| value.to_owned(), |layer| format!("{value}\n{}", layer.0));
        let path = self.steps.join(digits(key));
        let new = path.with_extension(format!("{:016x}", self.engine.env.random().id()));
        // What is not remembered is built again.
        if let Err(error) = fs::write(&new, text).and_then(|()| fs::rename(&new, &path)) {
            tracing::warn!(%error, "cannot remember the result of a build's step");
        }
    }

    fn scratch(&self) -> PathBuf {
        self.engine.images.store.scratch().unwrap_or_else(|_| self.steps.clone())
    }

    fn cache_directory(&self, id: &str) -> PathBuf {
        self.caches.join(digits(id))
    }
}

impl BuildMachine {
    /// The directories of layers, the topmost first and each once, as overlayfs needs them.
    pub(super) async fn dirs(&self, layers: &[LayerId]) -> Result<Vec<PathBuf>, BuildError> {
        let mut dirs: Vec<PathBuf> = Vec::new();
        for dir in layers.iter().rev().map(|layer| self.layers.dir(&layer.0)) {
            if !dirs.contains(&dir) {
                dirs.push(dir);
            }
        }
        let images = self.engine.images.store.clone();
        self.keep(move |_| Ok(images.stack(dirs))).await
    }
}

/// The result of a step, and from the second line the layer that it is about.
fn read_step(path: &Path) -> Option<(String, Option<String>)> {
    let text = fs::read_to_string(path).ok()?;
    let mut lines = text.lines().map(str::to_owned);
    Some((lines.next().unwrap_or_default(), lines.next()))
}

/// Removes the results of steps that were written long before `now`, or about another layer than these.
fn forget_old(steps: &Path, now: SystemTime, layers: &BTreeSet<String>) -> std::io::Result<()> {
    for entry in fs::read_dir(steps)? {
        let entry = entry?;
        // Another build may have removed it.
        let Ok(written) = entry.metadata().and_then(|metadata| metadata.modified()) else { continue };
        let is_gone = || {
            read_step(&entry.path())
                .and_then(|(_, about)| about)
                .is_some_and(|about| !layers.contains(&about))
        };
        if now.duration_since(written).is_ok_and(|age| age > STEP_KEPT || is_gone()) {
            let _ = fs::remove_file(entry.path());
        }
    }
    Ok(())
}

/// A file name for any text.
fn digits(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_of_steps_are_forgotten_after_a_month() {
        let steps = tempfile::tempdir().unwrap();
        fs::write(steps.path().join("one"), "layer").unwrap();
        let left = |later: Duration| {
            forget_old(steps.path(), SystemTime::now() + later, &BTreeSet::new()).unwrap();
            fs::read_dir(steps.path()).unwrap().count()
        };
        assert_eq!(left(STEP_KEPT / 2), 1);
        assert_eq!(left(STEP_KEPT * 2), 0);
    }

    #[test]
    fn results_of_steps_go_with_their_layers() {
        let steps = tempfile::tempdir().unwrap();
        let began = SystemTime::now() - Duration::from_secs(1);
        for (name, text) in [("kept", "time\nhere"), ("stale", "time\ngone"), ("plain", "")] {
            fs::write(steps.path().join(name), text).unwrap();
        }
        let left = |now| {
            forget_old(steps.path(), now, &["here".to_owned()].into()).unwrap();
            ["kept", "stale", "plain"].map(|name| read_step(&steps.path().join(name)).map(|(value, _)| value))
        };
        assert!(left(began).iter().all(Option::is_some), "a build that began later may have written them");
        assert_eq!(left(SystemTime::now()), [Some("time".to_owned()), None, Some(String::new())]);
    }
}
