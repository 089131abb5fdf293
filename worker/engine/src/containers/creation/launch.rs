//! Creates a container's process at the keeper, and connects it to its networks.

use std::fs::DirBuilder;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::sync::Arc;

use skep_keeper::config::{ContainerConfig, Mount};
use skep_network::{namespace_of, new_namespace};
use skep_runtime::Task;

use super::{StoredHostSettings, isolation, keeper_config};
use crate::containers::Containers;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::sandbox;
use crate::containers::model::state::Phase;
use crate::error::EngineError;
use crate::volumes::was_installed;

/// The namespace for a container's own network, which the kernel takes a millisecond to make.
pub(crate) type EarlyNetwork = Option<Task<skep_network::Result<OwnedFd>>>;

/// What is needed to create a container's process.
#[derive(Clone, Debug)]
pub(crate) struct Launch {
    /// The configuration for the keeper.
    pub(crate) config: ContainerConfig,
    /// What is looked up on the node and added to it each time.
    pub(crate) host_settings: StoredHostSettings,
}

impl Containers {
    /// Begins to make a container's network namespace, if the keeper can take it. A keeper of an earlier version cannot.
    /// And network settings that a user wants must be there before the first link is.
    pub(crate) fn begin_network(&self, info: &ContainerInfo, launch: &Launch) -> EarlyNetwork {
        let has_settings = launch.config.sysctls.keys().any(|key| key.starts_with("net."));
        let early = info.has_own_network() && !has_settings && self.keeper.is_current();
        early.then(|| self.env.spawn("network namespace", new_namespace()))
    }

    /// Creates the container's process, which waits to be started, and connects it. Where it can, it does both at once.
    pub(crate) async fn launch(
        self: &Arc<Self>,
        container: &Arc<Container>,
        launch: Launch,
        early: EarlyNetwork,
    ) -> Result<(), EngineError> {
        let Some(early) = early else {
            let pid = self.make_process(container, launch, None).await?;
            return match container.info.has_own_network() {
                true => self.connect(container, namespace_of(pid)?).await,
                false => Ok(()),
            };
        };
        let namespace = early.join().await.map_err(|_| EngineError::Stopped)??;
        let network = namespace.try_clone().map_err(EngineError::file("copy a descriptor".to_owned()))?;
        let (made, connected) = tokio::join!(
            self.make_process(container, launch, Some(namespace)),
            self.connect(container, network)
        );
        made.and(connected)
    }

    /// Creates the container at the keeper and returns the id of its process. `network` is the namespace that becomes its
    /// own one; without it, the keeper makes one.
    async fn make_process(
        self: &Arc<Self>,
        container: &Arc<Container>,
        launch: Launch,
        network: Option<OwnedFd>,
    ) -> Result<i32, EngineError> {
        let (containers, made) = (Arc::clone(self), Arc::clone(container));
        // Creating it may fill its volumes from the image.
        let passing = self.volumes.gates.pass(&container.info.mounts).await;
        let make = move || {
            let _passing = passing;
            containers.make_process_now(&made.info, launch, network.as_ref())
        };
        let pid = self.env.spawn_blocking("container", make).await??;
        container.state.update(|state| {
            // The process may have been killed already.
            if state.phase <= Phase::Created {
                state.pid = u32::try_from(pid).ok();
            }
        });
        Ok(pid)
    }

    fn make_process_now(
        &self,
        info: &ContainerInfo,
        launch: Launch,
        network: Option<&OwnedFd>,
    ) -> Result<i32, EngineError> {
        let Launch { config, host_settings } = launch;
        self.check_neighbours(&host_settings)?;
        let beside = info.network_owner();
        match beside {
            Some(other) => self.share_files(info, other)?,
            None => self.directories.of(&info.id).create(&keeper_config::etc_files(info, &self.search))?,
        }
        self.reopen_sources(info)?;
        for mount in &config.mounts {
            if let Mount::Image { layers, .. } = mount {
                create_directory(&layers.upper).and(create_directory(&layers.work))?;
            }
        }
        // The daemon may run with other directories than when the container was created.
        let mut config = ContainerConfig { cgroup_parent: self.parent_group(info), ..config };
        self.enter_quota(info, &mut config)?;
        isolation::renew_devices(&mut config);
        let mut config = host_settings.complete(config)?;
        self.cdi.add(&host_settings.vendor_devices, &mut config)?;
        // The keeper opens it by its number. The caller keeps it open until then, even if nobody waits any more.
        let path = |network: &OwnedFd| format!("/proc/{}/fd/{}", std::process::id(), network.as_raw_fd());
        config.later.network_at = network.map(|network| path(network).into());
        config.later.leased = info.leased;
        for mount in &mut config.mounts {
            if let Mount::Bind(bind) = mount {
                bind.fill = bind.fill && !was_installed(&bind.source);
            }
        }
        config.process.env.extend(info.hidden.0.iter().cloned());
        Ok(self.create_at_keeper(info, config, beside)?)
    }

    /// Creates what a container mounts, as far as that is the engine's job and it is missing. Blocks.
    pub(crate) fn reopen_sources(&self, info: &ContainerInfo) -> Result<(), EngineError> {
        let mut mounts = info.mounts.clone();
        if self.table.get(&info.id).is_some_and(|container| container.is_spent()) {
            // A volume that has moved away must not come back empty.
            mounts.retain(|mount| self.volumes.get(&mount.name).is_some());
        }
        self.volumes.reopen(&mounts)?;
        let sources: Vec<&str> = info.mounts.iter().map(|mount| mount.source.as_str()).collect();
        self.api_socket.reopen(&sources)?;
        let created = info.mounts.iter().filter(|mount| mount.created).map(|mount| Path::new(&mount.source));
        created.filter(|source| !source.exists()).try_for_each(create_directory)
    }

    /// Gives a container the files in /etc of the one whose network it shares. They are hard links, so both see what
    /// either writes, such as the name server of a VPN.
    fn share_files(&self, info: &ContainerInfo, other: &str) -> Result<(), EngineError> {
        let container = self.table.find(other)?;
        if container.state.get().phase != Phase::Running {
            return Err(EngineError::State(format!(
                "cannot join network of a non running container: {}: start it first",
                container.info.name
            )));
        }
        let (theirs, own) = (self.directories.of(&container.info.id), self.directories.of(&info.id));
        own.create(&[])?;
        ["hosts", "hostname", "resolv.conf"].into_iter().try_for_each(|name| {
            let link = own.path(name);
            let linked =
                skep_files::remove(&link).and_then(|()| std::fs::hard_link(theirs.path(name), &link));
            linked.map_err(EngineError::file(format!("create {}", link.display())))
        })
    }

    async fn connect(self: &Arc<Self>, container: &Container, namespace: OwnedFd) -> Result<(), EngineError> {
        self.settle_ports(&container.info.ports).await;
        self.links.attach(sandbox::sandbox(&container.info, namespace)).await
    }
}

fn create_directory(path: &Path) -> Result<(), EngineError> {
    let created = DirBuilder::new().recursive(true).mode(0o755).create(path);
    created.map_err(EngineError::file(format!("create {}", path.display())))
}
