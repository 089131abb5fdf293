//! Records the exit of a container's process, and frees its network, addresses and ports.

use std::sync::Arc;

use skep_keeper::protocol::Record;

use super::cleanup::Cleanup;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::{ContainerState, Phase};
use crate::error::EngineError;
use crate::keeper::client::ignore_missing;
use crate::networks::HostPort;

impl Cleanup {
    /// Records the end of a container. Called by the thread that reads the keeper's events.
    pub(crate) fn exited(self: &Arc<Self>, record: &Record) {
        let Some(container) = self.table.get(&record.id) else { return };
        self.store.record_exit(&container, ContainerState::of(record));
        let this = Arc::clone(self);
        self.env.spawn("tidy", async move { this.after_exit(&container).await }).detach();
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
                self.store.record_exit(&container, state.lost(now));
            }
        }
        for record in records.iter().filter(|record| self.table.get(&record.id).is_none()) {
            let (this, id) = (Arc::clone(self), record.id.clone());
            tracing::info!(container = id, "removing an unknown container");
            let remove = async move {
                if let Err(error) = this.destroy(&id, false).await {
                    tracing::warn!(container = id, %error, "an unknown container was not removed");
                }
            };
            self.env.spawn("unknown", remove).detach();
        }
    }

    /// Cleans up after a container's process has ended: removes its network and its entry at the keeper. Does
    /// this once for each end; other callers wait until it is done.
    pub(crate) async fn after_exit(self: &Arc<Self>, container: &Container) {
        let mut tidied = container.turn.lock().await;
        let (id, state) = (&container.info.id, container.state.get());
        // The container may have been started again or removed meanwhile.
        if state.phase != Phase::Exited || *tidied == Some(state.finished_ns) || self.table.get(id).is_none()
        {
            return;
        }
        let (this, name) = (Arc::clone(self), id.clone());
        let deleted = self.env.spawn("delete", async move {
            let deleted = this.keeper.call(move |client| client.delete(&name, false)).await;
            if let Err(error) = crate::keeper::client::ignore_missing(deleted) {
                tracing::warn!(%error, "cannot remove an ended container from the keeper");
            }
        });
        match self.links.detach(id).await {
            Ok(()) => *tidied = Some(state.finished_ns),
            Err(error) => tracing::warn!(container = id, %error, "cannot remove the container's network"),
        }
        // Nobody waits for the control groups of a container that is removed.
        match container.info.standalone.as_ref().is_some_and(|own| own.auto_remove) {
            true => deleted.detach(),
            false => drop(deleted.join().await),
        }
        // The addresses may be given to others only when nothing answers on them any more.
        self.release(id, state).await;
    }

    /// Waits until containers that have ended release the ports that this one wants, which takes a moment
    /// after their end.
    pub(crate) async fn until_ports_are_free(self: &Arc<Self>, wanted: &[HostPort]) {
        let same = |one: &HostPort| {
            wanted.iter().any(|port| (port.published, &port.protocol) == (one.published, &one.protocol))
        };
        for other in self.store.all() {
            if other.state.get().phase == Phase::Exited && other.info.ports.iter().any(same) {
                self.after_exit(&other).await;
            }
        }
    }

    /// Cleans up what a standalone container that does not run has left from a previous daemon.
    pub(crate) async fn after_daemon_restart(self: &Arc<Self>, container: &Container) {
        let (id, state) = (container.info.id.clone(), container.state.get());
        let name = id.clone();
        let deleted = self.keeper.call(move |client| client.delete(&name, true)).await;
        if let Err(error) = crate::keeper::client::ignore_missing(deleted) {
            tracing::warn!(container = id, %error, "cannot remove an ended container from the keeper");
        }
        let standalone = container.info.standalone.as_ref();
        let left = standalone.is_some_and(|standalone| {
            standalone.attachments().next().is_some() || (standalone.auto_remove && standalone.started)
        });
        if left || !container.info.networks.is_empty() {
            self.release(&id, state).await;
        }
    }

    /// Removes what the previous run left, if it was not cleaned up yet.
    pub(crate) async fn forget_run(&self, id: &str) -> Result<(), EngineError> {
        let name = id.to_owned();
        ignore_missing(self.keeper.call(move |client| client.delete(&name, true)).await)?;
        self.links.detach(id).await
    }

    /// Releases the addresses of a standalone container that no longer runs, records its end, and removes the
    /// container if it has `auto_remove`. Its network and its entry at the keeper are gone already.
    pub(crate) async fn release(self: &Arc<Self>, id: &str, state: ContainerState) {
        let Some(container) = self.table.get(id) else { return };
        let Some(standalone) = &container.info.standalone else { return };
        self.networks.local.release(&container.info.networks);
        let (auto_remove, attached) = (standalone.auto_remove, standalone.attachments().next().is_some());
        let ended = (state.phase == Phase::Exited).then(|| state.clone());
        let standalone = StandaloneRecord {
            attachment: None,
            joined: Vec::new(),
            started: ended.is_some(),
            ..*standalone.clone()
        };
        let info = ContainerInfo {
            networks: Vec::new(),
            ports: Vec::new(),
            standalone: Some(Box::new(standalone)),
            ..container.info.clone()
        };
        if auto_remove {
            self.table.replace(info);
        } else if let Err(error) = self.store.record_run(info, ended).await {
            tracing::warn!(container = id, %error, "cannot record how a container ended");
        }
        container.state.set(state);
        if let Some(container) = self.table.get(id) {
            self.restarts.offer(&container);
        }
        if attached {
            self.store.attachments_changed();
        }
        if auto_remove && let Err(error) = self.discard(id).await {
            tracing::warn!(container = id, %error, "cannot remove a container that has ended");
        }
    }
}
