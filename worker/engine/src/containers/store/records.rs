//! Finds containers, writes their records, and announces what happens to them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::Protocol;
use skep_runtime::{Env, Latest};

use super::directory::{Directories, Durability};
use super::table::ContainerTable;
use crate::containers::model::container::StoredContainer;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::restart_policy::{Restarts, StoredMode};
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::{ContainerState, Phase};
use crate::error::EngineError;
use crate::event::{EngineEvent, EngineEvents};
use crate::networks::{HostPort, port_in_use};

/// The containers of this node and their records.
#[derive(Debug)]
pub struct ContainerStore {
    env: Env,
    events: EngineEvents,
    table: Arc<ContainerTable>,
    directories: Arc<Directories>,
    /// Number of attachments that have ended.
    attachments: Latest<u64>,
}

impl ContainerStore {
    pub(crate) fn new(
        env: Env,
        events: EngineEvents,
        table: Arc<ContainerTable>,
        directories: Arc<Directories>,
    ) -> Arc<Self> {
        Arc::new(Self { env, events, table, directories, attachments: Latest::new(0) })
    }

    /// All containers, by id.
    pub fn all(&self) -> Vec<Arc<Container>> {
        self.table.all().into_iter().filter(|container| container.state.get().phase > Phase::Making).collect()
    }

    /// Finds a container by id, name or unique prefix of its id.
    ///
    /// # Errors
    /// When there is none, or more than one.
    pub fn find(&self, reference: &str) -> Result<Arc<Container>, EngineError> {
        self.table.find(reference)
    }

    /// Finds a standalone container by id, name or prefix of its id.
    pub(crate) fn find_standalone(&self, reference: &str, verb: &str) -> Result<Arc<Container>, EngineError> {
        let container = self.table.find(reference)?;
        match &container.info.task {
            None => Ok(container),
            Some(task) => Err(EngineError::State(format!(
                "cannot {verb} container {}: it belongs to task {task}, which the swarm starts and removes; change its \
                 service instead, or end the task with \"skep kill\" and then remove its container",
                container.info.name
            ))),
        }
    }

    /// The id of a container that uses the image, if any. A container whose image is unknown counts too.
    pub fn image_user(&self, image_id: &str) -> Option<String> {
        let using = |container: &Arc<Container>| {
            container.info.image_id == image_id
                || container.info.mounts.iter().any(|mount| mount.image_id == image_id)
                || container.damage.as_ref().is_some_and(|damage| damage.any_image)
        };
        self.table.all().iter().find(|container| using(container)).map(|container| container.info.id.clone())
    }

    /// Why a port cannot be published on this node: a process or a container uses it. None if it is free.
    pub fn port_in_use(&self, protocol: Protocol, port: u16) -> Option<String> {
        let word = protocol.to_string();
        let has = |one: &HostPort| one.published == port && one.protocol == word;
        let this = self.all();
        let holder = this.iter().find(|container| container.info.ports.iter().any(has));
        match holder {
            Some(container) => Some(format!(
                "port {port}/{protocol} of this host cannot be published: the container {} uses it; stop that or publish another port",
                container.info.name
            )),
            None => port_in_use(protocol, port),
        }
    }

    /// The attachments of this node's containers; managers may drop all others.
    pub fn attachments(&self) -> BTreeSet<String> {
        let all = self.table.all();
        let records = all.iter().filter_map(|container| container.info.standalone.as_ref());
        records.flat_map(|standalone| standalone.attachments().cloned()).collect()
    }

    /// Signals that an attachment of this node has ended, or may be unused.
    pub fn attachments_changed(&self) {
        self.attachments.update(|count| *count += 1);
    }

    /// Number of attachments that have ended; callers can wait for it to change.
    pub fn ended_attachments(&self) -> Latest<u64> {
        self.attachments.clone()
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

    /// Writes the newest description of a container, whose `recording` the caller holds. A record that could not be read is left
    /// as it is: another version of skep may know it.
    fn write_record(
        &self,
        id: &str,
        ended: Option<ContainerState>,
        durability: Durability,
    ) -> Result<(), EngineError> {
        let Some(container) = self.table.get(id).filter(|container| container.damage.is_none()) else {
            return Ok(());
        };
        self.directories.of(id).write(&StoredContainer { info: container.info.clone(), ended }, durability)
    }

    /// Replaces the description of a standalone container in memory and on disk.
    pub(crate) async fn rewrite_record(self: &Arc<Self>, info: ContainerInfo) -> Result<(), EngineError> {
        let present_end = |state: ContainerState| (state.phase == Phase::Exited).then_some(state);
        self.replace_record(info, present_end, Durability::This).await
    }

    /// The same at the start or end of a run. Without a restart policy, a power failure may undo it.
    pub(crate) async fn record_run(
        self: &Arc<Self>,
        info: ContainerInfo,
        ended: Option<ContainerState>,
    ) -> Result<(), EngineError> {
        let durability = of_run(&info);
        self.replace_record(info, |_| ended, durability).await
    }

    /// `ended` gets the container's state at the time of the write.
    async fn replace_record(
        self: &Arc<Self>,
        info: ContainerInfo,
        ended: impl FnOnce(ContainerState) -> Option<ContainerState> + Send + 'static,
        durability: Durability,
    ) -> Result<(), EngineError> {
        self.table.replace(info.clone());
        let (this, container) = (Arc::clone(self), self.table.find(&info.id)?);
        let written = skep_runtime::spawn_blocking(move || {
            let _recording = container.recording.lock();
            this.write_record(&info.id, ended(container.state.get()), durability)
        });
        written.await?
    }

    pub(crate) fn record_exit(&self, container: &Container, state: ContainerState) {
        let _recording = container.recording.lock();
        if container.state.get().phase == Phase::Exited {
            return;
        }
        // One that is removed now needs no record of its end.
        let goes = container.info.standalone.as_ref().is_some_and(|standalone| standalone.auto_remove);
        let durability = of_run(&container.info);
        if !goes && let Err(error) = self.write_record(&container.info.id, Some(state.clone()), durability) {
            tracing::warn!(%error, "cannot record how a container ended");
        }
        let oom = state.oom_killed;
        container.state.set(state);
        if oom {
            self.announce("oom", container);
        }
        self.announce("die", container);
    }

    /// Records whether a container was stopped by a user, or that it is started again. Does nothing for one that
    /// is never started by itself.
    pub(crate) async fn record_restarts(self: &Arc<Self>, container: &Container, restarts: Restarts) {
        let Some(container) = self.table.get(&container.info.id) else { return };
        let Some(standalone) = &container.info.standalone else { return };
        if standalone.restarts.mode == StoredMode::Never || standalone.restarts == restarts {
            return;
        }
        let standalone = StandaloneRecord { restarts, ..*standalone.clone() };
        let info = crate::containers::model::container::ContainerInfo {
            standalone: Some(Box::new(standalone)),
            ..container.info.clone()
        };
        if let Err(error) = self.rewrite_record(info).await {
            tracing::warn!(container = container.info.id, %error, "cannot record a container's restart policy");
        }
    }

    /// Notes that a user wants a container to stay as it is.
    pub(crate) async fn record_stopped(self: &Arc<Self>, container: &Container) {
        let Some(standalone) = &container.info.standalone else { return };
        self.record_restarts(container, Restarts { stopped: true, ..standalone.restarts.clone() }).await;
    }
}

/// What must be on disk of a container's start or end.
pub(crate) fn of_run(info: &ContainerInfo) -> Durability {
    let restarts = info.standalone.as_ref().is_some_and(|own| own.restarts.mode != StoredMode::Never);
    if restarts { Durability::This } else { Durability::Either }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_rename_and_an_exit_at_the_same_time_are_both_recorded() {
        let home = tempfile::tempdir().unwrap();
        let directories = Arc::new(Directories::open(home.path().into()).unwrap());
        let store = ContainerStore::new(Env::real(), EngineEvents::new(), Arc::default(), directories);
        let state = |phase| ContainerState { phase, ..ContainerState::default() };
        for number in 0..200 {
            let info = ContainerInfo { id: format!("{number:064}"), ..ContainerInfo::default() };
            store.directories.of(&info.id).create(&[]).unwrap();
            let (container, other) =
                (store.table.insert(info.clone(), state(Phase::Running)), Arc::clone(&store));
            let exit = std::thread::spawn(move || other.record_exit(&container, state(Phase::Exited)));
            store.rewrite_record(ContainerInfo { name: "new".into(), ..info }).await.unwrap();
            exit.join().unwrap();
        }
        let found = store.directories.load(|_| false).unwrap();
        assert_eq!(
            found.iter().filter(|it| it.stored.info.name == "new" && it.stored.ended.is_some()).count(),
            200
        );
    }
}
