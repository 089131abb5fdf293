//! Makes an image of a container.

use std::sync::Arc;
use std::time::Duration;

use skep_image::{Commit, ImageId};
use skep_model::ImageReference;
use skep_runtime::Env;

use crate::containers::dependencies::Dependencies;
use crate::containers::lifecycle::process::ProcessControl;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::containers::store::directory::Directories;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::images::Images;

/// Marks a container that a commit has paused, and not a user.
const COMMITTING: &str = "committing";
/// How long the changes of a container's end may take to arrive.
const EXIT_REPORT_WAIT: Duration = Duration::from_secs(5);

/// Makes images of containers.
#[derive(Debug)]
pub struct ContainerCommits {
    env: Env,
    images: Arc<Images>,
    table: Arc<ContainerTable>,
    directories: Arc<Directories>,
    processes: Arc<ProcessControl>,
}

impl ContainerCommits {
    pub(crate) fn new(shared: &Dependencies, processes: &Arc<ProcessControl>) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            images: shared.images.clone(),
            table: shared.table.clone(),
            directories: shared.directories.clone(),
            processes: processes.clone(),
        })
    }

    /// Makes an image of a container's files and settings. The container is paused meanwhile, if `still`.
    ///
    /// # Errors
    /// When there is no such container, its image is gone, or the image cannot be written.
    pub async fn commit(
        self: &Arc<Self>,
        reference: &str,
        commit: Commit,
        name: Option<ImageReference>,
        still: bool,
    ) -> Result<ImageId, EngineError> {
        let container = self.table.find(reference)?;
        let id = container.info.id.clone();
        let state = container.state.get();
        let mut pauses = still && state.phase == Phase::Running && !state.paused;
        if pauses {
            self.set_committing(&id, true).await?;
            if let Err(error) = self.processes.pause(&id, true).await {
                self.set_committing(&id, false).await?;
                self.unless_ended(&container, Err(error)).await?;
                pauses = false;
            }
        }
        let (this, info) = (Arc::clone(self), container.info.clone());
        let made = skep_runtime::spawn_blocking(move || {
            let base = this.images.store.find(&info.image_id)?;
            let commit = Commit { config: *info.settings, created_by: info.command.join(" "), ..commit };
            this.images.store.commit(&base, &this.directories.of(&info.id).path("upper"), commit, name)
        });
        let made = made.await;
        if pauses {
            let thawed = self.unless_ended(&container, self.processes.pause(&id, false).await).await;
            thawed.and(self.set_committing(&id, false).await)?;
        }
        Ok(made.map_err(|_| EngineError::Stopped)??)
    }

    /// Passes over the failure to pause or thaw a container that has ended meanwhile. The keeper knows of an end before
    /// the engine does.
    async fn unless_ended(
        &self,
        container: &Container,
        outcome: Result<(), EngineError>,
    ) -> Result<(), EngineError> {
        let Err(error) = outcome else { return Ok(()) };
        let ended = container.state.wait_for(|state| state.phase != Phase::Running);
        self.env.timeout(EXIT_REPORT_WAIT, ended).await.map(drop).map_err(|_| error)
    }

    /// Thaws a container if the previous daemon ended while it was making an image of it.
    pub(crate) async fn thaw_after_commit(self: &Arc<Self>, container: &Container) {
        let id = &container.info.id;
        if !self.directories.of(id).is_marked(COMMITTING) {
            return;
        }
        let thawed =
            if container.state.get().paused { self.processes.pause(id, false).await } else { Ok(()) };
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
