//! The API's calls that concern the daemon itself.

use std::sync::Arc;

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_api::{DaemonFacts, DaemonHost, HostCheck, HostError};
use skep_engine::{DiskSpace, DiskUser};
use skep_macros::boxed_async;
use skep_model::{Diagnosis, Finding, Inquiry, Protocol};
use skep_rest::Event;

use super::engine::EngineAccess;
use super::{doctor, events};
use crate::state::node::Node;

/// The daemon and its machine.
#[derive(Debug)]
pub(crate) struct NodeDaemon {
    pub(crate) node: Arc<Node>,
    pub(crate) engine: EngineAccess,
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
        events::stream(self.node.setup.engine.events.subscribe()).boxed()
    }

    fn port_in_use(&self, protocol: Protocol, port: u16) -> Option<String> {
        match self.engine.running() {
            Some(engine) => engine.containers.store.port_in_use(protocol, port),
            None => skep_engine::port_in_use(protocol, port),
        }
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

    async fn daemon_restart(&self) -> Result<String, HostError> {
        self.node.successor.request(&self.node.env).await
    }

    async fn daemon_drain(&self) -> Result<usize, HostError> {
        let Some(engine) = self.engine.running() else { return Ok(0) };
        let swarm =
            self.node.state.member(|member| (!member.removed).then(|| member.swarm.clone())).flatten();
        tracing::info!("the node is stopping: its tasks move to other nodes");
        self.engine.detached(async move { Ok(engine.containers.processes.drain(swarm).await) }).await
    }
}
