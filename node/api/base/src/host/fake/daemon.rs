//! What the fake node answers about its daemon.

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_macros::boxed_async;
use skep_model::{Check, Diagnosis, Finding, Inquiry, Notice, Protocol, Receiver};
use skep_rest::{Event, NodePath};
use tokio_stream::wrappers::BroadcastStream;

use super::node::FakeHost;
use crate::host::containers::ContainerHost;
use crate::host::daemon::{DaemonFacts, DaemonHost, HostCheck};
use crate::host::error::HostError;

#[boxed_async]
impl DaemonHost for FakeHost {
    fn facts(&self) -> DaemonFacts {
        self.node().facts.clone()
    }

    fn events(&self) -> BoxStream<'static, Event> {
        BroadcastStream::new(self.events.subscribe())
            .filter_map(|event| std::future::ready(event.ok()))
            .boxed()
    }

    fn events_directory(&self) -> Option<std::path::PathBuf> {
        None
    }

    fn port_in_use(&self, _protocol: Protocol, port: u16) -> Option<String> {
        self.node().ports.get(&port).cloned()
    }

    async fn look_at_path(&self, _path: String, _modified: Option<u64>) -> NodePath {
        NodePath::default()
    }

    async fn full_disk_advice(&self) -> Option<String> {
        None
    }

    async fn check_host(&self, check: HostCheck) -> Vec<Finding> {
        let ports = match check {
            HostCheck::Basics => Vec::new(),
            HostCheck::NodePorts(ports) | HostCheck::PublishedPorts(ports) => ports,
            HostCheck::ClientPort(port) => vec![(Protocol::Tcp, port)],
            HostCheck::Answer { port, .. } => vec![(Protocol::Tcp, port)],
        };
        let closed = ports.into_iter().filter(|(_, port)| self.node().closed_ports.contains(port));
        closed
            .map(|(protocol, port)| Finding::fault(Check::Ports, format!("{port}/{protocol} is closed")))
            .collect()
    }

    async fn doctor(&self, _inquiry: Inquiry) -> Result<Diagnosis, HostError> {
        Ok(self.node().diagnosis.clone())
    }

    async fn notify(&self, _receiver: Receiver, _notice: Notice) -> Result<(), String> {
        Err("a fake node has no network".into())
    }

    async fn daemon_restart(&self) -> Result<String, HostError> {
        Ok("9.9.9".into())
    }

    async fn daemon_drain(&self) -> Result<usize, HostError> {
        Ok(self.containers().len())
    }
}
