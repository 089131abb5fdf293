//! The containers of this node, and what they need to run.

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_model::{Protocol, Ulimit};
use skep_runtime::{Env, Latest};
use tokio::sync::Semaphore;

use super::lifecycle::exits;
use super::lifecycle::shutdown::Leaving;
use super::logs::read::{LogLines, LogRequest};
use super::model::container::Container;
use super::model::state::Phase;
use super::mounts::api_socket::ApiSocket;
use super::secrets::Contents;
use super::standalone::RestartQueue;
use super::store::directory::Directories;
use super::store::table::ContainerTable;
use crate::engine::EngineOptions;
use crate::error::EngineError;
use crate::event::EngineEvents;
use crate::host::apparmor::AppArmor;
use crate::host::cdi::CdiStore;
use crate::images::Images;
use crate::keeper::client::{Keeper, KeeperOptions};
use crate::keeper::descriptors::KeeperStore;
use crate::networks::{HostPort, Links, Networks, port_in_use};
use crate::volumes::Volumes;

/// Number of containers created at the same time: more would only compete for the same CPUs.
const MADE_AT_ONCE: usize = 4;

/// The other parts of the engine, and the list of containers from which they learn what is in use.
pub(crate) struct Parts {
    pub(crate) table: Arc<ContainerTable>,
    pub(crate) images: Arc<Images>,
    pub(crate) volumes: Arc<Volumes>,
    pub(crate) networks: Arc<Networks>,
}

/// The containers of this node.
#[derive(Debug)]
pub struct Containers {
    pub(super) env: Env,
    pub(super) events: EngineEvents,
    pub(super) images: Arc<Images>,
    pub(super) volumes: Arc<Volumes>,
    pub(super) networks: Arc<Networks>,
    pub(crate) table: Arc<ContainerTable>,
    pub(crate) keeper: Arc<Keeper>,
    pub(crate) links: Links,
    pub(crate) directories: Directories,
    pub(crate) contents: Contents,
    pub(crate) api_socket: ApiSocket,
    pub(crate) making: Semaphore,
    pub(crate) leaving: Leaving,
    pub(super) data_root: PathBuf,
    pub(super) cgroup_parent: String,
    pub(super) cdi: CdiStore,
    pub(super) apparmor: AppArmor,
    pub(super) default_ulimits: Vec<Ulimit>,
    pub(super) search: String,
    /// Number of attachments that have ended.
    pub(super) attachments: Latest<u64>,
    /// Standalone containers that are to be started again.
    pub(super) restarts: RestartQueue,
    /// Held from the choice of a container's ports until the table has them.
    pub(super) choosing_ports: Mutex<()>,
    /// Held while the control group of a quota is made or removed.
    pub(super) changing_quotas: Mutex<()>,
}

impl Containers {
    /// Connects to the keeper (or starts it), and takes over running containers and their network.
    pub(crate) async fn open(options: &EngineOptions, parts: Parts) -> Result<Arc<Self>, EngineError> {
        let EngineOptions { env, data_root, exec_root, .. } = options;
        std::fs::create_dir_all(exec_root)
            .map_err(EngineError::file(format!("create {}", exec_root.display())))?;
        let cgroup_parent = format!("skep/{}", options.instance);
        let (binary, directory) = (options.binary.clone(), exec_root.clone());
        let keeper =
            Keeper::open(KeeperOptions { binary, directory, cgroup_parent: cgroup_parent.clone() }).await?;
        let records = keeper.call(|client| client.list()).await?;
        let store = || KeeperStore { keeper: Arc::clone(&keeper) };
        let containers = Arc::new(Self {
            env: env.clone(),
            events: options.events.clone(),
            images: parts.images,
            volumes: parts.volumes,
            networks: parts.networks,
            table: parts.table,
            links: Links::open(env, exec_root.join("network"), Arc::new(store()), options.firewall).await?,
            directories: Directories::open(data_root.join("containers"))?,
            contents: Contents::new(exec_root.join("contents")),
            api_socket: ApiSocket::new(exec_root, store(), options.api_listeners.clone()),
            keeper,
            making: Semaphore::new(MADE_AT_ONCE),
            leaving: Leaving::default(),
            data_root: data_root.clone(),
            cgroup_parent,
            cdi: CdiStore::new(options.cdi_directories.clone()),
            apparmor: AppArmor::default(),
            default_ulimits: options.default_ulimits.clone(),
            search: search_of_host(),
            attachments: Latest::new(0),
            restarts: RestartQueue::default(),
            choosing_ports: Mutex::default(),
            changing_quotas: Mutex::default(),
        });
        containers.adopt(&records).await?;
        exits::start(&containers, Arc::clone(&containers.keeper))
            .map_err(EngineError::file("start a thread"))?;
        Ok(containers)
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

    /// Reads a container's log.
    ///
    /// # Errors
    /// When there is no such container, or its log cannot be read.
    pub async fn logs(&self, id: &str, request: LogRequest) -> Result<LogLines, EngineError> {
        let container = self.table.find(id)?;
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
                || container.info.mounts.iter().any(|mount| mount.image_id == image_id)
                || container.damage.as_ref().is_some_and(|damage| damage.any_image)
        };
        self.table.all().iter().find(|container| using(container)).map(|container| container.info.id.clone())
    }

    /// Waits until containers that have ended release the ports that this one wants, which takes a moment
    /// after their end.
    pub(crate) async fn settle_ports(self: &Arc<Self>, wanted: &[HostPort]) {
        let same = |one: &HostPort| {
            wanted.iter().any(|port| (port.published, &port.protocol) == (one.published, &one.protocol))
        };
        for other in self.all() {
            if other.state.get().phase == Phase::Exited && other.info.ports.iter().any(same) {
                self.tidy(&other).await;
            }
        }
    }

    /// Why a port cannot be published on this node: a process or a container uses it. None if it is free.
    pub fn port_in_use(&self, protocol: Protocol, port: u16) -> Option<String> {
        let word = protocol.to_string();
        let has = |one: &HostPort| one.published == port && one.protocol == word;
        let containers = self.all();
        let holder = containers.iter().find(|container| container.info.ports.iter().any(has));
        match holder {
            Some(container) => Some(format!(
                "port {port}/{protocol} of this host cannot be published: the container {} uses it; stop that or publish another port",
                container.info.name
            )),
            None => port_in_use(protocol, port),
        }
    }
}

/// The host's search domains, which containers get too.
fn search_of_host() -> String {
    let file = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
    file.lines().find_map(|line| line.strip_prefix("search ")).unwrap_or_default().trim().to_owned()
}
