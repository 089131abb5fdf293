//! The engine: containers, images and network of this node.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use skep_durable::Database;
use skep_image::ImageStore;
use skep_keeper::protocol::Record;
use skep_model::{EndpointTable, GenericResource, Labels, Ulimit};
use skep_network::{FirewallMode, Network, upstreams_of_host};
use skep_runtime::{Env, Latest};
use skep_transfer::Transfers;
use tokio::sync::{RwLock, Semaphore};

use crate::api_socket::ApiListeners;
use crate::apparmor::AppArmor;
use crate::calls::ReportCalls;
use crate::cdi::CdiStore;
use crate::container::Container;
use crate::container_state::{ContainerState, Phase};
use crate::contents::Contents;
use crate::descriptors::KeeperStore;
use crate::directory::{Directories, Durability, LeftFiles, StoredContainer};
use crate::error::EngineError;
use crate::event::{EngineEvent, EngineEvents};
use crate::exits;
use crate::keeper::{Keeper, KeeperOptions};
use crate::leaving::Leaving;
use crate::local_networks::LocalNetworks;
use crate::logs::{LogLines, LogRequest};
use crate::network_connections::KnownNetworks;
use crate::pulls::FailedPulls;
use crate::registry::Registry;
use crate::standalone::{RestartQueue, StandaloneRecord, of_run};
use crate::swarm_images::SwarmImages;
use crate::volumes::Volumes;
use crate::workshop;

/// Number of containers created at the same time: more would only compete for the same CPUs.
const MADE_AT_ONCE: usize = 4;
/// MTU of the containers' links: the usual 1500 bytes of a host's link, less 50 for the tunnel.
const MTU_BYTES: u32 = 1450;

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
    /// Folders with files that describe devices (Container Device Interface).
    pub cdi_folders: Vec<PathBuf>,
    /// What is let through the host's other firewalls.
    pub firewall: FirewallMode,
    /// Limits for processes whose container does not set them.
    pub default_ulimits: Vec<Ulimit>,
    /// Receives the engine's events.
    pub events: EngineEvents,
    /// Receives the sockets on which containers reach the API.
    pub api_listeners: ApiListeners,
    /// Receives the calls of managers for reports.
    pub reports: ReportCalls,
}

/// The containers of this node.
#[derive(Debug)]
pub struct Engine {
    pub(crate) env: Env,
    pub(crate) keeper: Arc<Keeper>,
    pub(crate) images: ImageStore,
    pub(crate) transfers: Transfers,
    pub(crate) failed_pulls: FailedPulls,
    pub(crate) swarm_images: Latest<Option<Arc<dyn SwarmImages>>>,
    pub(crate) network: Network,
    pub(crate) registry: Registry,
    pub(crate) directories: Directories,
    pub(crate) data_root: PathBuf,
    pub(crate) making: Semaphore,
    pub(crate) cgroup_parent: String,
    pub(crate) labels: Latest<Labels>,
    pub(crate) generic: Vec<GenericResource>,
    pub(crate) cdi: CdiStore,
    pub(crate) apparmor: AppArmor,
    pub(crate) default_ulimits: Vec<Ulimit>,
    pub(crate) search: String,
    pub(crate) volumes: Volumes,
    pub(crate) contents: Contents,
    known_networks: Mutex<KnownNetworks>,
    /// The networks of this node alone.
    pub(crate) local_networks: LocalNetworks,
    /// Number of attachments that have ended.
    attachments: Latest<u64>,
    /// Standalone containers that are to be started again.
    pub(crate) restarts: RestartQueue,
    pub(crate) leaving: Leaving,
    pub(crate) events: EngineEvents,
    pub(crate) exec_root: PathBuf,
    pub(crate) api_listeners: ApiListeners,
    pub(crate) reports: ReportCalls,
    /// Held for reading by each build, and for writing while the folders of cache mounts are removed.
    pub(crate) builds: Arc<RwLock<()>>,
    /// Held while the socket for containers is made.
    pub(crate) opening_socket: Mutex<()>,
}

impl Engine {
    /// Connects to the keeper (or starts it), and takes over running containers and their network.
    ///
    /// # Errors
    /// When the keeper, the network or the disk cannot be used.
    pub async fn open(options: EngineOptions) -> Result<Arc<Self>, EngineError> {
        let EngineOptions { env, transfers, data_root, exec_root, binary, instance, database, .. } = options;
        std::fs::create_dir_all(&exec_root)
            .map_err(EngineError::file(format!("create {}", exec_root.display())))?;
        let cgroup_parent = format!("skep/{instance}");
        let directory = exec_root.clone();
        let keeper = KeeperOptions { binary, directory, cgroup_parent: cgroup_parent.clone() };
        let keeper = Keeper::open(keeper).await?;
        let records = keeper.call(|client| client.list()).await?;
        let store = Arc::new(KeeperStore { keeper: Arc::clone(&keeper) });
        let network = skep_network::Options {
            directory: exec_root.join("network"),
            dns_upstreams: upstreams_of_host(),
            mtu: MTU_BYTES,
            descriptors: store,
            firewall: options.firewall,
        };
        let network = Network::open(network).await?;
        let root = data_root.join("volumes");
        let volumes = env.spawn_blocking("volumes", move || Volumes::open(root, &database)).await??;
        let engine = Arc::new(Self {
            network,
            directories: Directories::open(data_root.join("containers"))?,
            volumes,
            local_networks: LocalNetworks::open(data_root.join("networks"))?,
            contents: Contents::new(exec_root.join("contents")),
            data_root,
            registry: Registry::default(),
            making: Semaphore::new(MADE_AT_ONCE),
            search: search_of_host(),
            known_networks: Mutex::default(),
            attachments: Latest::new(0),
            restarts: RestartQueue::default(),
            leaving: Leaving::default(),
            events: options.events,
            exec_root,
            api_listeners: options.api_listeners,
            reports: options.reports,
            builds: Arc::default(),
            opening_socket: Mutex::default(),
            env,
            keeper,
            images: transfers.images().clone(),
            transfers,
            failed_pulls: FailedPulls::default(),
            swarm_images: Latest::new(None),
            cgroup_parent,
            labels: options.labels,
            generic: options.generic,
            cdi: CdiStore::new(options.cdi_folders),
            apparmor: AppArmor::default(),
            default_ulimits: options.default_ulimits,
        });
        engine.adopt(&records).await?;
        exits::start(&engine, Arc::clone(&engine.keeper)).map_err(EngineError::file("start a thread"))?;
        workshop::remove_left(&engine).await;
        Ok(engine)
    }

    /// Whether containers of this host have IPv6.
    pub fn has_ipv6(&self) -> bool {
        self.network.has_ipv6()
    }

    /// All containers, by id.
    pub fn containers(&self) -> Vec<Arc<Container>> {
        self.registry
            .all()
            .into_iter()
            .filter(|container| container.state.get().phase > Phase::Making)
            .collect()
    }

    /// Finds a container by id, name or unique prefix of its id.
    ///
    /// # Errors
    /// When there is none, or more than one.
    pub fn container(&self, reference: &str) -> Result<Arc<Container>, EngineError> {
        self.registry.find(reference)
    }

    /// Reads a container's log.
    ///
    /// # Errors
    /// When there is no such container, or its log cannot be read.
    pub async fn logs(&self, id: &str, request: LogRequest) -> Result<LogLines, EngineError> {
        let container = self.registry.find(id)?;
        if !container.info.logs {
            return Err(EngineError::State("configured logging driver does not support reading".into()));
        }
        let path = self.log_path(&container.info.id);
        LogLines::open(path, container, request).await
    }

    /// Path of a container's log.
    pub fn log_path(&self, id: &str) -> PathBuf {
        self.directories.of(id).path("container.log")
    }

    /// The id of a container that uses the image, if any. A container whose image is unknown counts too.
    pub fn image_user(&self, image_id: &str) -> Option<String> {
        let using = |container: &Arc<Container>| {
            container.info.image_id == image_id
                || container.damage.as_ref().is_some_and(|damage| damage.any_image)
        };
        self.registry
            .all()
            .iter()
            .find(|container| using(container))
            .map(|container| container.info.id.clone())
    }

    /// Removes the swarm's containers, and stops those on its networks. Returns whether containers are left that
    /// need the engine. Without any, the keeper and all of the network are removed, so that the host is as before,
    /// and the engine cannot be used afterwards.
    ///
    /// # Errors
    /// The first failure; everything else is still removed.
    pub async fn leave_swarm(self: &Arc<Self>) -> Result<bool, EngineError> {
        let mut first: Result<(), EngineError> = Ok(());
        for container in self.registry.all() {
            let done = match &container.info.standalone {
                // Also one that waits to be started again.
                Some(standalone) if self.is_on_swarm(standalone) => {
                    self.stop(&container.info.id, None, None).await.map(drop)
                }
                Some(_) => Ok(()),
                None if container.damage.is_some() => Ok(()),
                None => {
                    let _turn = container.turn.lock().await;
                    self.destroy(&container.info.id, true).await
                }
            };
            first = first.and(done);
        }
        if !self.registry.all().is_empty() {
            let forgotten = self.forget_services().await;
            return first.and(forgotten).map(|()| true);
        }
        self.close_api_socket();
        let closed = self.network.close().await.map_err(EngineError::from);
        first = first.and(closed);
        let stopped = self.keeper.retire().await;
        first.and(stopped).map(|()| false)
    }

    fn is_on_swarm(&self, standalone: &StandaloneRecord) -> bool {
        let places = standalone.network.places();
        places.iter().any(|place| self.local_networks.find(&place.network).is_none())
    }

    /// Removes the routes to services that a swarm or an earlier daemon has left. Without a swarm, nobody else does.
    ///
    /// # Errors
    /// When the network cannot be changed.
    pub async fn forget_services(&self) -> Result<(), EngineError> {
        self.network.apply(&EndpointTable::default()).await?;
        Ok(())
    }

    /// Stops the containers of all tasks and removes the routes to services, when managers no longer use this
    /// node. Other containers keep running.
    pub async fn stop_tasks(&self) {
        let tasks = self.registry.all().into_iter().filter(|container| container.info.task.is_some());
        let stop = async |container: Arc<Container>| {
            let grace = std::time::Duration::from_millis(container.info.stop_grace_ms);
            if let Err(error) = self.end_process(&container, grace).await {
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
        if self.registry.all().iter().any(running) {
            return Ok(());
        }
        self.end_keeper().await
    }

    /// Removes the network, and ends the keeper with what it still runs.
    pub(crate) async fn end_keeper(&self) -> Result<(), EngineError> {
        self.close_api_socket();
        self.network.close().await?;
        self.keeper.retire().await
    }

    pub(crate) fn networks(&self) -> MutexGuard<'_, KnownNetworks> {
        self.known_networks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Kills and removes the container, and with `volumes` also its anonymous volumes.
    pub(crate) async fn destroy(self: &Arc<Self>, id: &str, volumes: bool) -> Result<(), EngineError> {
        let (name, directory) = (id.to_owned(), self.directories.of(id));
        let deleted = self.keeper.call(move |client| client.delete(&name, true)).await;
        ignore_missing(deleted)?;
        self.network.detach(id).await?;
        let (engine, name) = (Arc::clone(self), id.to_owned());
        let removed = tokio::task::spawn_blocking(move || {
            directory.remove()?;
            engine.contents.remove(&name)
        });
        removed.await.map_err(|_| EngineError::Stopped)??;
        self.forget(id, volumes).await
    }

    /// Removes a container of which only the record and the files are left. Does not wait until all files are gone.
    pub(crate) async fn discard(self: &Arc<Self>, id: &str) -> Result<(), EngineError> {
        let (engine, name, directory) = (Arc::clone(self), id.to_owned(), self.directories.of(id));
        let aside = tokio::task::spawn_blocking(move || {
            let files = directory.set_aside()?;
            engine.contents.remove(&name)?;
            Ok::<_, EngineError>(files)
        });
        let files = aside.await.map_err(|_| EngineError::Stopped)??;
        self.forget(id, true).await?;
        tokio::task::spawn_blocking(move || {
            if let Some(Err(error)) = files.map(LeftFiles::remove) {
                tracing::warn!(%error, "cannot remove the files of a container that is gone; the next start tries again");
            }
        });
        Ok(())
    }

    async fn forget(self: &Arc<Self>, id: &str, volumes: bool) -> Result<(), EngineError> {
        if let Some(container) = self.registry.remove(id) {
            container.state.update(|state| state.removed = true);
            self.announce("destroy", &container);
            self.local_networks.release(&container.info.networks);
            self.leave_volumes(&container.info, volumes).await?;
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
        let Some(container) = self.registry.get(&record.id) else { return };
        self.note_end(&container, ContainerState::of(record));
        let engine = Arc::clone(self);
        self.env.spawn("tidy", async move { engine.tidy(&container).await }).detach();
    }

    /// Aligns the known containers with the keeper's records: notes ends that were missed, and removes
    /// unknown containers.
    pub(crate) fn reconcile(self: &Arc<Self>, records: &[Record]) {
        let now = self.env.now().as_nanos();
        for container in self.registry.all() {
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
        for record in records.iter().filter(|record| self.registry.get(&record.id).is_none()) {
            let (engine, id) = (Arc::clone(self), record.id.clone());
            tracing::info!(container = id, "removing an unknown container");
            let remove = async move {
                if let Err(error) = engine.destroy(&id, false).await {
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

/// Treats a container that does not exist as removed.
pub(crate) fn ignore_missing(result: Result<(), EngineError>) -> Result<(), EngineError> {
    match result {
        Err(EngineError::Keeper(skep_keeper::Error::Refused(failure)))
            if failure.kind == skep_keeper::FailureKind::NotFound =>
        {
            Ok(())
        }
        other => other,
    }
}

/// The host's search domains, which containers get too.
fn search_of_host() -> String {
    let file = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
    file.lines().find_map(|line| line.strip_prefix("search ")).unwrap_or_default().trim().to_owned()
}
