//! The engine: containers, images and network of this node.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use skep_model::{EndpointTable, GenericResource, Labels};
use skep_network::UnreachableTasks;
use skep_runtime::{Env, Latest};
use tokio::sync::RwLock;

use crate::containers::Containers;
use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::Container;
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::Phase;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::host::disk_users::LastMeasurement;
use crate::host::downtime::DowntimeLog;
use crate::images::{Images, merged_view};
use crate::networks::Networks;
use crate::options::{ApiCalls, EngineOptions};
use crate::volume_data::VolumeData;
use crate::volumes::Volumes;

/// The containers, images, volumes and networks of this node.
#[derive(Debug)]
pub struct Engine {
    /// Its containers. They use the other three.
    pub containers: Arc<Containers>,
    /// Finds and gets images.
    pub images: Arc<Images>,
    pub volumes: Arc<Volumes>,
    /// Its own networks, and those of the swarm that it knows.
    pub networks: Arc<Networks>,
    /// Tells this host from its copies.
    pub host_id: u64,
    volume_data: VolumeData,
    pub(crate) env: Env,
    pub(crate) data_root: PathBuf,
    pub(crate) exec_root: PathBuf,
    /// Where the daemon's program is installed.
    pub(crate) binary: PathBuf,
    pub(crate) labels: Latest<Labels>,
    pub(crate) generic: Vec<GenericResource>,
    pub(crate) api_calls: ApiCalls,
    /// Held for reading by each build, and for writing while the directories of cache mounts are removed.
    pub(crate) builds: Arc<RwLock<()>>,
    pub build_contexts: crate::KeptContexts,
    pub(crate) disk_user: LastMeasurement,
    pub(crate) downtime: DowntimeLog,
    /// Whether managers give this node new tasks, as far as it has heard.
    pub(crate) takes_tasks: Latest<bool>,
}

impl Engine {
    /// Connects to the keeper (or starts it), and takes over running containers and their network.
    ///
    /// # Errors
    /// When the keeper, the network or the disk cannot be used.
    pub async fn open(options: EngineOptions) -> Result<Arc<Self>, EngineError> {
        let (env, events, table) = (&options.env, &options.events, Arc::new(ContainerTable::default()));
        let images = Arc::new(Images::new(env.clone(), options.transfers.clone()));
        let root = options.data_root.join("volumes");
        let volumes = Volumes::open(env, events, (root, options.database.clone()), table.clone());
        let volumes = Arc::new(volumes.await?);
        let networks =
            Arc::new(Networks::open(env, events, options.data_root.join("networks"), table.clone())?);
        let opened = Dependencies::open(&options, table, images.clone(), volumes.clone(), networks.clone());
        let (shared, records) = opened.await?;
        let containers = Containers::open(shared, &records).await?;
        let volume_data =
            VolumeData::open(volumes.clone(), containers.table.clone(), containers.exec.clone()).await?;
        volumes.start_watching().await;
        let downtime = DowntimeLog::open(&options.data_root, events, env.now());
        let EngineOptions { env, data_root, exec_root, binary, labels, generic, api_calls, .. } = options;
        let engine = Arc::new(Self {
            host_id: crate::host::id::read_host_id(&data_root.join("volumes")),
            containers,
            images,
            volumes,
            networks,
            volume_data,
            env,
            data_root,
            exec_root,
            binary,
            labels,
            generic,
            api_calls,
            builds: Arc::default(),
            build_contexts: crate::KeptContexts::default(),
            disk_user: Arc::default(),
            downtime,
            takes_tasks: Latest::new(true),
        });
        engine.remove_interrupted_builds().await;
        Ok(engine)
    }

    /// Copies, replaces and restores the data of volumes.
    pub fn volume_data(&self) -> VolumeData {
        self.volume_data.clone()
    }

    /// Whether containers of this host have IPv6.
    pub fn has_ipv6(&self) -> bool {
        self.host_network().has_ipv6()
    }

    /// Removes the swarm's containers, and stops those on its networks. Returns whether containers are left that
    /// need the engine. Without any, the keeper and all of the network are removed, so that the host is as before,
    /// and the engine cannot be used afterwards.
    ///
    /// # Errors
    /// The first failure; everything else is still removed.
    pub async fn leave_swarm(self: &Arc<Self>) -> Result<bool, EngineError> {
        let mut first: Result<(), EngineError> = Ok(());
        for container in self.containers.table.all() {
            let done = match &container.info.standalone {
                // Also one that waits to be started again.
                Some(standalone) if self.is_on_swarm(standalone) => {
                    self.containers.standalone.stop(&container.info.id, None, None).await.map(drop)
                }
                Some(_) => Ok(()),
                None if container.damage.is_some() => Ok(()),
                None => {
                    let _turn = container.turn.lock().await;
                    self.containers.cleanup.destroy(&container.info.id, true).await
                }
            };
            first = first.and(done);
        }
        if !self.containers.table.all().is_empty() {
            let forgotten = self.forget_services().await;
            return first.and(forgotten).map(|()| true);
        }
        self.containers.api_socket.close();
        let closed = self.host_network().close().await.map_err(EngineError::from);
        first = first.and(closed);
        let stopped = self.containers.keeper.retire().await;
        first.and(stopped).map(|()| false)
    }

    /// The links, routes and rules of this host.
    pub(crate) fn host_network(&self) -> &skep_network::Network {
        &self.containers.links.host
    }

    /// Waits until the tasks that this node cannot reach are others than these.
    pub async fn next_unreachable_tasks(&self, known: &UnreachableTasks) -> UnreachableTasks {
        let mut tasks = self.host_network().unreachable_tasks();
        // The sender ends with the network; then there are no more changes.
        let next = tasks.wait_for(|tasks| tasks != known).await.map(|tasks| tasks.clone());
        match next {
            Ok(next) => next,
            Err(_) => std::future::pending().await,
        }
    }

    fn is_on_swarm(&self, standalone: &StandaloneRecord) -> bool {
        let places = standalone.network.places();
        places.iter().any(|place| self.networks.local.find(&place.network).is_none())
    }

    /// Removes the routes to services that a swarm or an earlier daemon has left. Without a swarm, nobody else does.
    ///
    /// # Errors
    /// When the network cannot be changed.
    pub async fn forget_services(&self) -> Result<(), EngineError> {
        self.host_network().apply(&EndpointTable::default()).await?;
        Ok(())
    }

    /// Stops the containers of all tasks and removes the routes to services, when managers no longer use this
    /// node. Other containers keep running.
    pub async fn stop_tasks(&self) {
        let tasks = self.containers.table.all().into_iter().filter(|container| container.info.task.is_some());
        let stop = async |container: Arc<Container>| {
            let grace = std::time::Duration::from_millis(container.info.stop_grace_ms);
            if let Err(error) = self.containers.processes.stop(&container, grace).await {
                tracing::warn!(container = container.info.id, %error, "a service's container was not stopped");
            }
        };
        futures::future::join_all(tasks.map(stop)).await;
        if let Err(error) = self.forget_services().await {
            tracing::warn!(%error, "ports of services still lead to other nodes");
        }
    }

    /// Stops the keeper and removes the network if no container needs them, here or on other nodes; otherwise does nothing.
    /// A node without tasks still passes on requests to its published ports and routes.
    ///
    /// # Errors
    /// When something cannot be removed.
    pub async fn retire(&self) -> Result<(), EngineError> {
        let running = |container: &Arc<Container>| match container.state.get().phase {
            Phase::Exited => false,
            Phase::Running => true,
            Phase::Making | Phase::Created => container.info.standalone.is_none(),
        };
        if self.containers.table.all().iter().any(running) || self.host_network().leads_to_other_nodes().await
        {
            return Ok(());
        }
        self.end_keeper().await
    }

    /// Stops all containers, then the keeper, and removes the network and the AppArmor profiles. On disk everything
    /// stays, so that the next daemon starts what should run, as after a restart of the host.
    ///
    /// # Errors
    /// When something cannot be removed.
    pub async fn end_all(self: &Arc<Self>) -> Result<(), EngineError> {
        self.containers.processes.drain(None).await;
        self.end_keeper().await?;
        self.containers.launcher.apparmor.unload();
        Ok(())
    }

    /// Removes what the builds of a previous daemon have left.
    async fn remove_interrupted_builds(&self) {
        let mounts = self.exec_root.join("builds");
        // An error means that the daemon is shutting down.
        let _ = self.env.spawn_blocking("leftovers", move || merged_view::sweep(&mounts)).await;
        for container in self.containers.table.all().iter().filter(|container| container.info.of_build) {
            let id = &container.info.id;
            if let Err(error) = self.containers.standalone.remove(id, true, true).await {
                tracing::warn!(container = id, %error, "cannot remove the container of an interrupted build");
            }
        }
    }

    /// Removes the network, and ends the keeper with what it still runs.
    async fn end_keeper(&self) -> Result<(), EngineError> {
        self.containers.api_socket.close();
        self.host_network().close().await?;
        self.containers.keeper.retire().await
    }

    /// Lets leased containers run until `asked_at + length`. A lease is never shortened.
    pub async fn renew_lease(&self, asked_at: Instant, length: Duration) {
        let keeper = &self.containers.keeper;
        let until = keeper.lease.extend(asked_at, length);
        let depends =
            |container: &Container| container.info.leased && container.state.get().phase != Phase::Exited;
        // One that starts later takes the lease along.
        if !self.containers.table.all().iter().any(|container| depends(container)) {
            return;
        }
        let renew = || keeper.call(move |client| client.renew_lease(until));
        // The first connection may be one that the keeper has closed.
        if renew().await.is_err()
            && let Err(error) = renew().await
        {
            tracing::warn!(%error, "the lease was not renewed; its containers are stopped when it expires");
        }
    }
}
