//! Records the ends of containers, removes them, and announces what happens to them.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_keeper::protocol::Record;
use skep_runtime::Latest;

use crate::containers::Containers;
use crate::containers::model::container::Container;
use crate::containers::model::state::{ContainerState, Phase};
use crate::containers::standalone::of_run;
use crate::containers::store::directory::{Durability, LeftFiles, StoredContainer};
use crate::error::EngineError;
use crate::event::EngineEvent;
use crate::keeper::client::ignore_missing;

impl Containers {
    /// Kills and removes the container, and with `volumes` also its anonymous volumes.
    pub(crate) async fn destroy(self: &Arc<Self>, id: &str, volumes: bool) -> Result<(), EngineError> {
        let (name, directory) = (id.to_owned(), self.directories.of(id));
        let deleted = self.keeper.call(move |client| client.delete(&name, true)).await;
        ignore_missing(deleted)?;
        self.links.detach(id).await?;
        let (containers, name) = (Arc::clone(self), id.to_owned());
        let removed = skep_runtime::spawn_blocking(move || {
            directory.remove()?;
            containers.contents.remove(&name)
        });
        removed.await??;
        self.forget(id, volumes).await
    }

    /// Removes a container of which only the record and the files are left. Does not wait until all files are gone.
    pub(crate) async fn discard(self: &Arc<Self>, id: &str) -> Result<(), EngineError> {
        let (containers, name, directory) = (Arc::clone(self), id.to_owned(), self.directories.of(id));
        let aside = skep_runtime::spawn_blocking(move || {
            let files = directory.set_aside()?;
            containers.contents.remove(&name)?;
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
                self.announce("destroy", &container);
            }
            self.leave_quota(&container.info);
            self.networks.local.release(&container.info.networks);
            self.volumes.leave(&container.info.mounts, volumes).await?;
            if container.info.standalone.as_ref().is_some_and(|own| own.attachments().next().is_some()) {
                self.attachments_changed();
            }
        }
        Ok(())
    }

    /// Signals that an attachment of this node has ended, or may be unused.
    pub fn attachments_changed(&self) {
        self.attachments.update(|count| *count += 1);
    }

    /// Number of attachments that have ended; callers can wait for it to change.
    pub fn ended_attachments(&self) -> Latest<u64> {
        self.attachments.clone()
    }

    /// Records the end of a container. Called by the thread that reads the keeper's events.
    pub(crate) fn exited(self: &Arc<Self>, record: &Record) {
        let Some(container) = self.table.get(&record.id) else { return };
        self.note_end(&container, ContainerState::of(record));
        let containers = Arc::clone(self);
        self.env.spawn("tidy", async move { containers.tidy(&container).await }).detach();
    }

    /// Aligns the known containers with the keeper's records: notes ends that were missed, and removes
    /// unknown containers.
    pub(crate) fn reconcile(self: &Arc<Self>, records: &[Record]) {
        let now = self.env.now().as_nanos();
        for container in self.table.all() {
            let state = container.state.get();
            // The keeper knows a standalone container only once it is started.
            let at_keeper = state.phase == Phase::Running
                || (state.phase == Phase::Created && container.info.standalone.is_none());
            if !at_keeper {
                continue;
            }
            if !records.iter().any(|record| record.id == container.info.id) {
                self.note_end(&container, state.lost(now));
            }
        }
        for record in records.iter().filter(|record| self.table.get(&record.id).is_none()) {
            let (containers, id) = (Arc::clone(self), record.id.clone());
            tracing::info!(container = id, "removing an unknown container");
            let remove = async move {
                if let Err(error) = containers.destroy(&id, false).await {
                    tracing::warn!(container = id, %error, "an unknown container was not removed");
                }
            };
            self.env.spawn("unknown", remove).detach();
        }
    }

    /// Writes a container's record. One that could not be read is left as it is: another version of skep may
    /// know it.
    pub(crate) fn write_record(
        &self,
        container: &Container,
        ended: Option<ContainerState>,
        durability: Durability,
    ) -> Result<(), EngineError> {
        if container.damage.is_some() {
            return Ok(());
        }
        let stored = StoredContainer { info: container.info.clone(), ended };
        self.directories.of(&container.info.id).write(&stored, durability)
    }

    pub(crate) fn announce(&self, action: &'static str, container: &Container) {
        let mut attributes: BTreeMap<String, String> = container.info.labels.clone();
        attributes.insert("image".into(), container.info.image.clone());
        attributes.insert("name".into(), container.info.name.clone());
        if let Some(code) = container.state.get().exit_code {
            attributes.insert("exitCode".into(), code.to_string());
        }
        let id = container.info.id.clone();
        let event =
            EngineEvent { kind: "container", action, id, attributes, at_ns: self.env.now().as_nanos() };
        self.events.announce(event);
    }

    pub(crate) fn note_end(&self, container: &Container, state: ContainerState) {
        if container.state.get().phase == Phase::Exited {
            return;
        }
        // One that is removed now needs no record of its end.
        let goes = container.info.standalone.as_ref().is_some_and(|standalone| standalone.auto_remove);
        let durability = of_run(&container.info);
        if !goes && let Err(error) = self.write_record(container, Some(state.clone()), durability) {
            tracing::warn!(%error, "cannot record how a container ended");
        }
        let oom = state.oom_killed;
        container.state.set(state);
        if oom {
            self.announce("oom", container);
        }
        self.announce("die", container);
    }
}
