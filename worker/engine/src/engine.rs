//! The engine: containers, images and network of this node.

use std::path::PathBuf;
use std::sync::Arc;

use skep_durable::Database;
use skep_model::{EndpointTable, GenericResource, Labels, Ulimit};
use skep_network::FirewallMode;
use skep_runtime::{Env, Latest};
use skep_transfer::Transfers;
use tokio::sync::RwLock;

use crate::build;
use crate::containers::model::container::Container;
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::Phase;
use crate::containers::mounts::api_socket::ApiListeners;
use crate::containers::store::table::ContainerTable;
use crate::containers::{Containers, Parts};
use crate::error::EngineError;
use crate::event::EngineEvents;
use crate::host::apparmor::AppArmor;
use crate::images::Images;
use crate::networks::Networks;
use crate::tasks::ApiCalls;
use crate::volume_data::VolumeData;
use crate::volumes::Volumes;

/// Options for opening an engine.
#[derive(Clone, Debug)]
pub struct EngineOptions {
    /// Time and random numbers.
    pub env: Env,
    /// The node's images, and the client for registries.
    pub transfers: Transfers,
    /// Directory for containers' files.
    pub data_root: PathBuf,
    /// Directory for sockets and state that a reboot may remove.
    pub exec_root: PathBuf,
    /// The executable that is started as `keeper`.
    pub binary: PathBuf,
    /// Distinguishes this daemon's cgroups from those of other daemons on the same machine.
    pub instance: String,
    /// The daemon's labels. They can change.
    pub labels: Latest<Labels>,
    /// The node's database.
    pub database: Database,
    /// Generic resources that the operator declares for this node.
    pub generic: Vec<GenericResource>,
    /// Directories with files that describe devices (Container Device Interface).
    pub cdi_directories: Vec<PathBuf>,
    /// What is let through the host's other firewalls.
    pub firewall: FirewallMode,
    /// Limits for processes whose container does not set them.
    pub default_ulimits: Vec<Ulimit>,
    /// Receives the engine's events.
    pub events: EngineEvents,
    /// Receives the sockets on which containers reach the API.
    pub api_listeners: ApiListeners,
    /// Receives the calls of managers that the node's API answers.
    pub api_calls: ApiCalls,
}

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
    pub(crate) labels: Latest<Labels>,
    pub(crate) generic: Vec<GenericResource>,
    pub(crate) api_calls: ApiCalls,
    /// Held for reading by each build, and for writing while the directories of cache mounts are removed.
    pub(crate) builds: Arc<RwLock<()>>,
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
        let parts =
            Parts { table, images: images.clone(), volumes: volumes.clone(), networks: networks.clone() };
        let containers = Containers::open(&options, parts).await?;
        let volume_data =
            VolumeData::open(volumes.clone(), containers.table.clone(), containers.clone()).await?;
        volumes.start_watching().await;
        let EngineOptions { env, data_root, exec_root, labels, generic, api_calls, .. } = options;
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
            labels,
            generic,
            api_calls,
            builds: Arc::default(),
        });
        build::remove_left(&engine).await;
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
                    self.containers.stop(&container.info.id, None, None).await.map(drop)
                }
                Some(_) => Ok(()),
                None if container.damage.is_some() => Ok(()),
                None => {
                    let _turn = container.turn.lock().await;
                    self.containers.destroy(&container.info.id, true).await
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
            if let Err(error) = self.containers.end_process(&container, grace).await {
                tracing::warn!(container = container.info.id, %error, "a service's container was not stopped");
            }
        };
        futures::future::join_all(tasks.map(stop)).await;
        if let Err(error) = self.forget_services().await {
            tracing::warn!(%error, "ports of services still lead to other nodes");
        }
    }

    /// Stops the keeper and removes the network if no container needs them; otherwise does nothing.
    ///
    /// # Errors
    /// When something cannot be removed.
    pub async fn retire(&self) -> Result<(), EngineError> {
        let running = |container: &Arc<Container>| match container.state.get().phase {
            Phase::Exited => false,
            Phase::Running => true,
            Phase::Making | Phase::Created => container.info.standalone.is_none(),
        };
        if self.containers.table.all().iter().any(running) {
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
        self.containers.drain(None).await;
        self.end_keeper().await?;
        AppArmor::unload();
        Ok(())
    }

    /// Removes the network, and ends the keeper with what it still runs.
    async fn end_keeper(&self) -> Result<(), EngineError> {
        self.containers.api_socket.close();
        self.host_network().close().await?;
        self.containers.keeper.retire().await
    }
}
