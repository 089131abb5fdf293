//! Removes containers with their files, networks and volumes.

use std::sync::Arc;

use skep_runtime::Env;

use crate::containers::cgroups::quota::QuotaGroups;
use crate::containers::dependencies::Dependencies;
use crate::containers::logs::read::ContainerLogs;
use crate::containers::model::state::Phase;
use crate::containers::secrets::Contents;
use crate::containers::store::directory::{Directories, LeftFiles};
use crate::containers::store::records::ContainerStore;
use crate::containers::store::restart_queue::RestartQueue;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::keeper::client::{Keeper, ignore_missing};
use crate::networks::{Links, Networks};
use crate::volumes::Volumes;

/// Frees what containers held after they have ended, and removes them.
#[derive(Debug)]
pub(crate) struct Cleanup {
    pub(super) env: Env,
    pub(super) volumes: Arc<Volumes>,
    pub(super) networks: Arc<Networks>,
    pub(super) table: Arc<ContainerTable>,
    pub(super) keeper: Arc<Keeper>,
    pub(super) links: Arc<Links>,
    pub(super) directories: Arc<Directories>,
    pub(super) contents: Arc<Contents>,
    pub(super) restarts: Arc<RestartQueue>,
    pub(super) store: Arc<ContainerStore>,
    pub(super) quota_groups: Arc<QuotaGroups>,
    logs: Arc<ContainerLogs>,
}

impl Cleanup {
    pub(crate) fn new(
        shared: &Dependencies,
        quota_groups: &Arc<QuotaGroups>,
        logs: &Arc<ContainerLogs>,
    ) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            volumes: shared.volumes.clone(),
            networks: shared.networks.clone(),
            table: shared.table.clone(),
            keeper: shared.keeper.clone(),
            links: shared.links.clone(),
            directories: shared.directories.clone(),
            contents: shared.contents.clone(),
            restarts: shared.restarts.clone(),
            store: shared.store.clone(),
            quota_groups: quota_groups.clone(),
            logs: logs.clone(),
        })
    }

    /// Kills and removes the container, and with `volumes` also its anonymous volumes.
    pub(crate) async fn destroy(self: &Arc<Self>, id: &str, volumes: bool) -> Result<(), EngineError> {
        let (name, directory) = (id.to_owned(), self.directories.of(id));
        let deleted = self.keeper.call(move |client| client.delete(&name, true)).await;
        ignore_missing(deleted)?;
        self.links.detach(id).await?;
        let (this, name) = (Arc::clone(self), id.to_owned());
        let removed = skep_runtime::spawn_blocking(move || {
            this.logs.keep_beyond(&name, || directory.remove())?;
            this.contents.remove(&name)
        });
        removed.await??;
        self.forget(id, volumes).await
    }

    /// Removes a container of which only the record and the files are left. Does not wait until all files are gone.
    pub(crate) async fn discard(self: &Arc<Self>, id: &str) -> Result<(), EngineError> {
        let (this, name, directory) = (Arc::clone(self), id.to_owned(), self.directories.of(id));
        let aside = skep_runtime::spawn_blocking(move || {
            let files = directory.set_aside()?;
            this.contents.remove(&name)?;
            Ok::<_, EngineError>(files)
        });
        let files = aside.await??;
        self.forget(id, true).await?;
        drop(skep_runtime::spawn_blocking(move || {
            if let Some(Err(error)) = files.map(LeftFiles::remove) {
                tracing::warn!(%error, "cannot remove the files of a container that is gone; the next start tries again");
            }
        }));
        Ok(())
    }

    async fn forget(self: &Arc<Self>, id: &str, volumes: bool) -> Result<(), EngineError> {
        if let Some(container) = self.table.remove(id) {
            container.state.update(|state| state.removed = true);
            if container.state.get().phase > Phase::Making {
                self.store.announce("destroy", &container);
            }
            self.quota_groups.leave(&container.info);
            self.networks.local.release(&container.info.networks);
            self.volumes.leave(&container.info.mounts, volumes).await?;
            if container.info.standalone.as_ref().is_some_and(|own| own.attachments().next().is_some()) {
                self.store.attachments_changed();
            }
        }
        Ok(())
    }
}
