//! The API's calls that concern the daemon itself.

use std::path::PathBuf;
use std::sync::Arc;

use futures::StreamExt;
use futures::stream::BoxStream;
use parking_lot::Mutex;
use skep_api::{DaemonFacts, DaemonHost, HostCheck, HostError};
use skep_archive::ProjectArchive;
use skep_engine::{DiskSpace, DiskUser, EngineEvent};
use skep_macros::boxed_async;
use skep_model::{Diagnosis, Finding, Inquiry, Notice, Protocol, Receiver};
use skep_node_base::state::node::Node;
use skep_rest::{Event, NodePath};
use tokio::sync::broadcast;

use super::engine::EngineAccess;
use super::{doctor, events};

/// The daemon and its machine.
#[derive(Debug)]
pub(crate) struct NodeDaemon {
    node: Arc<Node>,
    engine: EngineAccess,
    /// The events from before the API starts, such as the ends of containers that the previous daemon has missed.
    early_events: Mutex<Option<broadcast::Receiver<EngineEvent>>>,
}

impl NodeDaemon {
    pub(crate) fn new(node: &Arc<Node>) -> Self {
        let early_events = Mutex::new(Some(node.setup.engine.events.subscribe()));
        Self { node: Arc::clone(node), engine: EngineAccess::new(node), early_events }
    }
}

#[boxed_async]
impl DaemonHost for NodeDaemon {
    fn facts(&self) -> DaemonFacts {
        let settings = self.node.settings.get();
        DaemonFacts {
            id: self.node.id.clone(),
            host: self.node.facts.clone(),
            data_root: self.node.directories.data_root.display().to_string(),
            labels: settings.labels,
            debug: settings.debug,
            now: self.node.env.now(),
        }
    }

    fn events(&self) -> BoxStream<'static, Event> {
        let early = self.early_events.lock().take();
        events::stream(early.unwrap_or_else(|| self.node.setup.engine.events.subscribe())).boxed()
    }

    fn events_directory(&self) -> Option<PathBuf> {
        Some(self.node.directories.events())
    }

    fn port_in_use(&self, protocol: Protocol, port: u16) -> Option<String> {
        match self.engine.running() {
            Some(engine) => engine.containers.store.port_in_use(protocol, port),
            None => skep_engine::port_in_use(protocol, port),
        }
    }

    async fn look_at_path(&self, path: String, modified: Option<u64>) -> NodePath {
        let volumes = self.node.directories.data_root.join("volumes");
        let look = move || {
            let Ok(real) = std::fs::canonicalize(path) else { return NodePath::default() };
            let archive = modified.and_then(|modified| ProjectArchive::at(&real, modified).ok());
            let digest = archive.map(|archive| archive.digest).unwrap_or_default();
            NodePath {
                exists: true,
                is_file: real.is_file(),
                digest,
                disk: skep_engine::disk_of(&real, &volumes),
            }
        };
        self.node.env.spawn_blocking("path", look).await.unwrap_or_default()
    }

    async fn full_disk_advice(&self) -> Option<String> {
        DiskSpace::of(&self.node.directories.data_root).ok().filter(DiskSpace::is_full)?;
        let DiskUser { cause, fix } = self.engine.running()?.largest_disk_user().await?;
        Some(format!("On the full disk of {}, {cause}: {fix}", self.node.facts.hostname))
    }

    async fn check_host(&self, check: HostCheck) -> Vec<Finding> {
        doctor::check_here(&self.node, check).await
    }

    async fn doctor(&self, inquiry: Inquiry) -> Result<Diagnosis, HostError> {
        doctor::check(&self.node, inquiry).await
    }

    async fn notify(&self, receiver: Receiver, notice: Notice) -> Result<(), String> {
        skep_alerts::send(&self.node.env, &receiver, &notice).await.map_err(|failure| failure.reason)
    }

    async fn daemon_restart(&self) -> Result<String, HostError> {
        self.node.successor.request(&self.node.env).await
    }

    async fn daemon_drain(&self) -> Result<usize, HostError> {
        let Some(engine) = self.engine.running() else { return Ok(0) };
        let swarm =
            self.node.state.member(|member| (!member.removed).then(|| member.swarm.clone())).flatten();
        tracing::info!("the node is stopping: its tasks move to other nodes");
        let own = Arc::clone(&engine);
        // Fails if the daemon is stopping.
        let _ = self.node.env.spawn_blocking("shutdown note", move || own.note_shutdown()).await;
        self.engine.detached(async move { Ok(engine.containers.processes.drain(swarm).await) }).await
    }
}
