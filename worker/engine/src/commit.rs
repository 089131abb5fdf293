//! Makes an image of a container.

use std::sync::Arc;

use skep_image::{Commit, Config, Image, ImageId, Reference};

use crate::container::{Container, ContainerInfo};
use crate::container_state::Phase;
use crate::engine::Engine;
use crate::error::EngineError;

/// Marks a container that a commit has paused, and not a user.
const COMMITTING: &str = "committing";

impl Engine {
    /// Makes an image of a container's files and settings. The container is paused meanwhile, if `still`.
    ///
    /// # Errors
    /// When there is no such container, its image is gone, or the image cannot be written.
    pub async fn commit(
        self: &Arc<Self>,
        reference: &str,
        commit: Commit,
        name: Option<Reference>,
        still: bool,
    ) -> Result<ImageId, EngineError> {
        let container = self.registry.find(reference)?;
        let id = container.info.id.clone();
        let state = container.state.get();
        let pauses = still && state.phase == Phase::Running && !state.paused;
        if pauses {
            self.set_committing(&id, true).await?;
            if let Err(error) = self.pause(&id, true).await {
                self.set_committing(&id, false).await?;
                return Err(error);
            }
        }
        let (engine, info) = (Arc::clone(self), container.info.clone());
        let made = tokio::task::spawn_blocking(move || {
            let base = engine.images.find(&info.image_id)?;
            let commit =
                Commit { config: config(&base, &info), created_by: info.command.join(" "), ..commit };
            engine.images.commit(&base, &engine.directories.of(&info.id).path("upper"), commit, name)
        });
        let made = made.await;
        if pauses {
            let thawed = self.pause(&id, false).await;
            thawed.and(self.set_committing(&id, false).await)?;
        }
        Ok(made.map_err(|_| EngineError::Stopped)??)
    }

    /// Thaws a container if the previous daemon ended while it was making an image of it.
    pub(crate) async fn thaw_after_commit(self: &Arc<Self>, container: &Container) {
        let id = &container.info.id;
        if !self.directories.of(id).is_marked(COMMITTING) {
            return;
        }
        let thawed = if container.state.get().paused { self.pause(id, false).await } else { Ok(()) };
        if let Err(error) = thawed.and(self.set_committing(id, false).await) {
            tracing::warn!(container = id, %error, "cannot unpause a container after an interrupted commit");
        }
    }

    async fn set_committing(&self, id: &str, committing: bool) -> Result<(), EngineError> {
        let directory = self.directories.of(id);
        let change =
            move || if committing { directory.mark(COMMITTING) } else { directory.unmark(COMMITTING) };
        self.env.spawn_blocking("commit", change).await?
    }
}

/// The image's settings with those of the container.
fn config(base: &Image, info: &ContainerInfo) -> Config {
    // The container knows only the whole command line.
    let own = info.command.strip_prefix(base.config.entrypoint.as_slice());
    let (entrypoint, cmd) = match own {
        Some(rest) => (base.config.entrypoint.clone(), rest.to_vec()),
        None => (Vec::new(), info.command.clone()),
    };
    Config {
        user: info.user.clone(),
        env: info.environment.clone(),
        working_dir: info.working_directory.clone(),
        labels: info.labels.clone(),
        stop_signal: Some(info.stop_signal.clone()).filter(|signal| !signal.is_empty()),
        entrypoint,
        cmd,
        ..base.config.clone()
    }
}
