//! A fake node, for tests of the API and of its clients.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::TryStreamExt;
use parking_lot::{Mutex, MutexGuard};
use skep_model::{CallPiece, Diagnosis, HostFacts, NodeId, TaskId};
use skep_rest::{ContainerSummary, Event, ImageSummary, Volume};
use tokio::sync::broadcast;

use crate::host::containers::ContainerHost;
use crate::host::daemon::DaemonFacts;
use crate::host::error::{HostError, HostErrorKind};
use crate::host::logs::LogLine;
use crate::host::parts::Host;
use crate::host::streams::Upload;
use crate::host::swarm::SwarmState;

/// The answers of the fake host. Tests change them as needed.
#[derive(Clone, Debug)]
pub struct FakeNode {
    /// Properties of the machine.
    pub facts: DaemonFacts,
    /// The node's place in a swarm.
    pub swarm: SwarmState,
    /// The error for reads of the swarm's state, if they should fail.
    pub barrier: Option<HostError>,
    /// What a read that may be stale finds.
    pub lost_quorum: Option<skep_manager::LostQuorum>,
    /// The result of `doctor`.
    pub diagnosis: Diagnosis,
    /// Ports that the checks of the host find closed.
    pub closed_ports: Vec<u16>,
    /// Ports that other processes use, with the reason to report.
    pub ports: BTreeMap<u16, String>,
    /// The node's containers. Inspecting one returns the data of its summary.
    pub containers: Vec<ContainerSummary>,
    /// Container ids by task.
    pub tasks: BTreeMap<TaskId, String>,
    /// Log lines by container id.
    pub logs: BTreeMap<String, Vec<LogLine>>,
    /// The log files of its tasks' containers.
    pub task_logs: Vec<skep_logstore::ContainerLog>,
    /// Without it, the logs of services and tasks cannot be read.
    pub kept_logs: Option<Arc<skep_logstore::LogStore>>,
    /// The answers of other nodes. A node that is not listed does not answer.
    pub others: BTreeMap<NodeId, Vec<CallPiece>>,
    pub images: Vec<ImageSummary>,
    /// The node's volumes, each with whether it is in use.
    pub volumes: Vec<(Volume, bool)>,
}

/// A host that answers from a [`FakeNode`].
#[derive(Debug)]
pub struct FakeHost {
    pub(super) node: Mutex<FakeNode>,
    pub(super) events: broadcast::Sender<Event>,
    pub(super) lines: broadcast::Sender<(String, LogLine)>,
}

impl Default for FakeHost {
    fn default() -> Self {
        let node = FakeNode {
            facts: DaemonFacts {
                host: HostFacts {
                    hostname: "fake".into(),
                    architecture: "x86_64".into(),
                    ..HostFacts::default()
                },
                ..DaemonFacts::default()
            },
            swarm: SwarmState::Inactive,
            barrier: None,
            lost_quorum: None,
            diagnosis: Diagnosis::default(),
            closed_ports: Vec::new(),
            ports: BTreeMap::new(),
            containers: Vec::new(),
            tasks: BTreeMap::new(),
            logs: BTreeMap::new(),
            task_logs: Vec::new(),
            kept_logs: None,
            others: BTreeMap::new(),
            images: Vec::new(),
            volumes: Vec::new(),
        };
        Self { node: Mutex::new(node), events: broadcast::channel(1024).0, lines: broadcast::channel(1024).0 }
    }
}

impl FakeHost {
    /// The answers, to read or change them.
    pub fn node(&self) -> MutexGuard<'_, FakeNode> {
        self.node.lock()
    }

    /// This fake as every part of a host.
    pub fn host(self: &Arc<Self>) -> Host {
        Host {
            swarm: self.clone(),
            membership: self.clone(),
            daemon: self.clone(),
            containers: self.clone(),
            lifecycle: self.clone(),
            exec: self.clone(),
            files: self.clone(),
            volumes: self.clone(),
            networks: self.clone(),
            images: self.clone(),
            registries: self.clone(),
            builds: self.clone(),
            monitoring: self.clone(),
        }
    }

    /// Publishes an event.
    pub fn happens(&self, event: Event) {
        let _ = self.events.send(event);
    }

    /// Adds a line to a container's log, also for clients that follow it.
    pub fn writes(&self, container: &str, line: LogLine) {
        self.node().logs.entry(container.to_owned()).or_default().push(line.clone());
        let _ = self.lines.send((container.to_owned(), line));
    }

    /// Sets a container's state. Returns false if it already had this state.
    pub(super) fn turn(&self, reference: &str, state: &str) -> Result<bool, HostError> {
        let id = self.container(reference)?.id;
        let mut node = self.node();
        let Some(container) = node.containers.iter_mut().find(|container| container.id == id) else {
            return Ok(false);
        };
        let changed = container.state != state;
        container.state = state.into();
        Ok(changed)
    }

    pub(super) fn image_named(&self, reference: &str) -> Result<ImageSummary, HostError> {
        let node = self.node();
        let fits = |image: &&ImageSummary| {
            image.id == reference || image.repo_tags.iter().any(|tag| tag == reference)
        };
        let found = node.images.iter().find(fits).cloned();
        found.ok_or_else(|| missing(format!("No such image: {reference}")))
    }
}

pub(super) fn missing(message: String) -> HostError {
    HostError::new(HostErrorKind::NotFound, message)
}

pub(super) async fn read(archive: Upload) -> Result<Vec<u8>, HostError> {
    let read: Result<Vec<Bytes>, _> = archive.try_collect().await;
    let read = read.map_err(|error| HostError::new(HostErrorKind::Invalid, error))?;
    Ok(read.concat())
}
