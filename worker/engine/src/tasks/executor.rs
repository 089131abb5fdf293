//! Implements the agent's `Executor` on top of the engine.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_executor::{Controller, ControllerError, Executor};
use skep_macros::boxed_async;
use skep_model::{
    AssignedContent, CallPiece, Checkup, ContentKey, EndpointNetwork, EndpointTable, HeldCopy, HostRanges,
    Labels, NodeCall, NodeData, NodeDescription, NodeReport, NodeVolume, PathReport, TaskAssignment, TaskId,
    TunnelKey,
};
use skep_runtime::Duplex;

use super::errors::temporary;
use crate::containers::store::id::container_id;
use crate::engine::Engine;
use crate::host::disk_space::DiskSpace;
use crate::host::facts::read_host_facts;
use crate::tasks::controller::ContainerController;
use crate::volumes::VolumeReport;

/// Delay before changed volumes are reported: they come and go together with a service's tasks, so that one
/// report covers all.
const VOLUMES_PAUSE: Duration = Duration::from_secs(1);
/// How often the room on the disk is looked at.
const DISK_PERIOD: Duration = Duration::from_secs(2);

/// The engine as the agent sees it.
#[derive(Clone, Debug)]
pub struct EngineExecutor {
    engine: Arc<Engine>,
    data_path: Option<Ipv4Addr>,
    described: Arc<Mutex<LastDescription>>,
}

/// The values in the last description that can change.
#[derive(Clone, Debug, Default)]
struct LastDescription {
    /// The key for encrypted networks.
    key: Option<TunnelKey>,
    volumes: VolumeReport,
    copies: Vec<HeldCopy>,
    labels: Labels,
    disk_full: bool,
    leaving: bool,
}

impl EngineExecutor {
    /// Creates the executor. `data_path` is the address of this node's end of the tunnel; none means the
    /// address from which it calls managers.
    pub fn new(engine: Arc<Engine>, data_path: Option<Ipv4Addr>) -> Self {
        Self { engine, data_path, described: Arc::default() }
    }

    /// Whether the disk is full, for managers who heard `before` that it was or was not.
    fn disk_full(&self, before: bool) -> bool {
        DiskSpace::of(&self.engine.data_root).is_ok_and(|room| room.counts_as_full(before))
    }

    fn described(&self) -> parking_lot::MutexGuard<'_, LastDescription> {
        self.described.lock()
    }
}

#[boxed_async]
impl Executor for EngineExecutor {
    async fn describe(&self) -> Result<NodeDescription, ControllerError> {
        let copies = self.engine.volume_data().report_copies().await;
        let key = *self.engine.host_network().tunnel_key().borrow();
        let volumes = self.engine.volumes.report().get();
        let before = self.described().disk_full;
        let disk_full = self.disk_full(before);
        let leaving = self.engine.containers.processes.leaving.begun.get();
        let labels = self.engine.labels.get();
        *self.described() = LastDescription {
            key: Some(key),
            volumes: volumes.clone(),
            copies: copies.clone(),
            labels: labels.clone(),
            disk_full,
            leaving,
        };
        let facts = read_host_facts().description(labels, self.data_path);
        Ok(NodeDescription {
            tunnel_key: Some(key),
            vxlan_in_wireguard: true,
            ipv6: self.engine.has_ipv6(),
            volumes: volumes.names,
            data: Some(NodeData { copies, ..volumes.data }),
            disk_full,
            ranges: self.ranges().await,
            generic: self.engine.generic.clone(),
            host_id: self.host_id(),
            ..facts
        })
    }

    fn host_id(&self) -> u64 {
        self.engine.host_id
    }

    fn set_takes_tasks(&self, takes_tasks: bool) {
        self.engine.takes_tasks.set(takes_tasks);
    }

    async fn renew_lease(&self, age: Duration) {
        if let Some(asked_at) = std::time::Instant::now().checked_sub(age) {
            self.engine.renew_lease(asked_at, skep_model::deadlines::TASK_LEASE).await;
        }
    }

    fn has_undescribed_data(&self) -> bool {
        let described = self.described();
        let is_described =
            |name: &str| described.volumes.data.volume(name).is_some_and(|volume| !volume.dispensable);
        let is_new_place = |volume: &NodeVolume| {
            !volume.dispensable
                && (volume.owner.is_some() || !volume.directory.is_empty())
                && !is_described(&volume.name)
        };
        self.engine.volumes.report().read(|report| report.data.volumes.iter().any(is_new_place))
    }

    async fn description_changed(&self) {
        let mut key = self.engine.host_network().tunnel_key();
        let described = self.described().clone();
        let other_key = async {
            // The sender ends with the engine; then there are no more changes.
            if key.wait_for(|key| Some(*key) != described.key).await.is_err() {
                std::future::pending().await
            }
        };
        let other_volumes = async {
            self.engine.volumes.report().until(|report| *report != described.volumes).await;
            self.engine.env.sleep(VOLUMES_PAUSE).await;
        };
        let other_copies = async {
            self.engine.volume_data().reported_copies.until(|copies| *copies != described.copies).await;
            self.engine.env.sleep(VOLUMES_PAUSE).await;
        };
        let other_labels = self.engine.labels.wait_for(|labels| *labels != described.labels);
        let other_room = async {
            while self.disk_full(described.disk_full) == described.disk_full {
                self.engine.env.sleep(DISK_PERIOD).await;
                self.engine.volume_data().make_room().await;
            }
        };
        let leaving =
            self.engine.containers.processes.leaving.begun.wait_for(|leaving| *leaving != described.leaving);
        tokio::select! {
            biased;
            _ = leaving => {}
            () = other_key => {}
            () = other_volumes => {}
            () = other_copies => {}
            _ = other_labels => {}
            () = other_room => {}
        }
    }

    async fn ranges(&self) -> Option<HostRanges> {
        let read = self.engine.env.spawn_blocking("host routes", skep_network::host_ranges).await.ok()?;
        let host = read.inspect_err(|error| tracing::warn!(%error, "cannot list this host's routes")).ok()?;
        // The networks of this host alone are in the way of the swarm's networks too.
        let local = self.engine.networks.all().into_iter().filter_map(|network| network.spec.subnet);
        Some(HostRanges::new(host.addresses, host.routes.into_iter().chain(local)))
    }

    fn is_leaving(&self) -> bool {
        self.described().leaving
    }

    async fn controller(&self, assignment: &TaskAssignment) -> Result<Arc<dyn Controller>, ControllerError> {
        Ok(Arc::new(ContainerController::new(Arc::clone(&self.engine), assignment.clone())))
    }

    async fn apply_endpoints(&self, table: &EndpointTable) -> Result<(), ControllerError> {
        self.note_networks(table);
        let applied = self.engine.host_network().apply(table).await.map_err(temporary)?;
        for port in applied.ports_in_use {
            tracing::error!(%port, "a published port is already in use on this node");
        }
        Ok(())
    }

    async fn retain(&self, tasks: &BTreeSet<TaskId>) -> Result<(), ControllerError> {
        let wanted: BTreeSet<String> = tasks.iter().map(|task| container_id(*task)).collect();
        for container in self.engine.containers.table.all() {
            if container.info.task.is_some() && !wanted.contains(&container.info.id) {
                self.engine.containers.cleanup.destroy(&container.info.id, true).await.map_err(temporary)?;
            }
        }
        Ok(())
    }

    async fn apply_contents(&self, new: Vec<AssignedContent>, gone: &[ContentKey], complete: bool) {
        self.engine.containers.contents.apply(new, gone, complete);
    }

    async fn serve(&self, call: NodeCall, line: Duplex<CallPiece>) {
        self.engine.serve(call, line).await;
    }

    async fn check(&self, checkup: &Checkup) -> NodeReport {
        self.engine.check(checkup).await
    }

    async fn next_paths(&self, seen: u64) -> (u64, Vec<PathReport>) {
        self.engine.host_network().next_paths(seen).await
    }
}

impl EngineExecutor {
    /// Keeps what tasks need to know of their networks when they start.
    fn note_networks(&self, table: &EndpointTable) {
        let mut known = self.engine.networks.swarm();
        if !table.partial {
            known.clear();
        }
        known.retain(|id, _| !table.networks_gone.contains(id));
        let ipv6 = self.engine.has_ipv6();
        known.extend(table.networks.iter().map(|network| {
            let subnet6 = network.subnet6.filter(|_| ipv6);
            (network.id, EndpointNetwork { subnet6, ..network.clone() })
        }));
    }
}
