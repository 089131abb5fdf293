//! Creates a container's process at the keeper, and connects it to its networks.

use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::Arc;

use skep_keeper::config::{ContainerConfig, Mount, Network};
use skep_model::Ulimit;
use skep_network::{namespace_of, new_namespace};
use skep_runtime::{Env, Task};

use super::etc_files::EtcFiles;
use super::isolation;
use super::mount_sources::{MountSources, create_directory};
use crate::containers::cgroups::quota::QuotaGroups;
use crate::containers::dependencies::Dependencies;
use crate::containers::lifecycle::cleanup::Cleanup;
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::host_settings::{Launch, StoredHostSettings};
use crate::containers::model::sandbox;
use crate::containers::model::state::Phase;
use crate::containers::model::ulimits::add_ulimits;
use crate::containers::store::directory::Directories;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::host::apparmor::AppArmor;
use crate::host::cdi::CdiStore;
use crate::keeper::client::Keeper;
use crate::networks::Links;
use crate::volumes::{Volumes, was_installed};

/// The namespace for a container's own network, which the kernel takes a millisecond to make.
pub(crate) type EarlyNetwork = Option<Task<skep_network::Result<OwnedFd>>>;

/// Creates the processes of containers, and connects them to their networks.
#[derive(Debug)]
pub(crate) struct Launcher {
    env: Env,
    volumes: Arc<Volumes>,
    table: Arc<ContainerTable>,
    keeper: Arc<Keeper>,
    links: Arc<Links>,
    directories: Arc<Directories>,
    cdi: Arc<CdiStore>,
    default_ulimits: Vec<Ulimit>,
    mount_sources: Arc<MountSources>,
    quota_groups: Arc<QuotaGroups>,
    cleanup: Arc<Cleanup>,
    pub(crate) apparmor: AppArmor,
    pub(crate) etc_files: Arc<EtcFiles>,
}

impl Launcher {
    pub(crate) fn new(
        shared: &Dependencies,
        mount_sources: &Arc<MountSources>,
        quota_groups: &Arc<QuotaGroups>,
        cleanup: &Arc<Cleanup>,
    ) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            volumes: shared.volumes.clone(),
            table: shared.table.clone(),
            keeper: shared.keeper.clone(),
            links: shared.links.clone(),
            directories: shared.directories.clone(),
            cdi: shared.cdi.clone(),
            default_ulimits: shared.default_ulimits.clone(),
            mount_sources: mount_sources.clone(),
            quota_groups: quota_groups.clone(),
            cleanup: cleanup.clone(),
            apparmor: AppArmor::default(),
            etc_files: EtcFiles::new(shared),
        })
    }

    /// Begins to make a container's network namespace, unless a user wants network settings: those must be there before
    /// the first link is.
    pub(crate) fn begin_network(&self, info: &ContainerInfo, launch: &Launch) -> EarlyNetwork {
        let has_settings = launch.config.sysctls.keys().any(|key| key.starts_with("net."));
        let early = info.has_own_network() && !has_settings;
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
        let (this, made) = (Arc::clone(self), Arc::clone(container));
        // Creating it may fill its volumes from the image.
        let passing = self.volumes.gates.pass(&container.info.mounts).await;
        let make = move || {
            let _passing = passing;
            this.make_process_now(&made.info, launch, network.as_ref())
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
            None => self.etc_files.write(info)?,
        }
        self.mount_sources.prepare(info)?;
        for mount in &config.mounts {
            if let Mount::Image { layers, .. } = mount {
                create_directory(&layers.upper).and(create_directory(&layers.work))?;
            }
        }
        // The daemon may run with other directories than when the container was created.
        let mut config = ContainerConfig { cgroup_parent: self.quota_groups.parent_group(info), ..config };
        self.quota_groups.enter(info, &mut config)?;
        isolation::renew_devices(&mut config);
        let mut config = host_settings.complete(config)?;
        self.cdi.add(&host_settings.vendor_devices, &mut config)?;
        // The keeper opens it by its number. The caller keeps it open until then, even if nobody waits any more.
        let path = |network: &OwnedFd| format!("/proc/{}/fd/{}", std::process::id(), network.as_raw_fd());
        config.network_at = network.map(|network| path(network).into());
        config.leased = info.leased;
        for mount in &mut config.mounts {
            if let Mount::Bind(bind) = mount {
                bind.fill = bind.fill && !was_installed(&bind.source);
            }
        }
        config.process.env.extend(info.hidden.0.iter().cloned());
        add_ulimits(&mut config.process, &self.default_ulimits);
        config.apparmor = self.apparmor.ready(&info.apparmor);
        if let Some(other) = beside {
            config.network = Network::Host;
            config.network_of = Some(other.to_owned());
        }
        Ok(self.keeper.create(&config)?)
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
        self.cleanup.until_ports_are_free(&container.info.ports).await;
        self.links.attach(sandbox::sandbox(&container.info, namespace)).await
    }

    /// Checks that the containers run whose processes or memory this one uses.
    pub(super) fn check_neighbours(&self, host_settings: &StoredHostSettings) -> Result<(), EngineError> {
        let isolation = &host_settings.isolation;
        for (other, what) in [(&isolation.pid_of, "processes"), (&isolation.ipc_of, "memory")] {
            let Some(other) = other else { continue };
            let found = self.table.find(other)?;
            if found.state.get().phase != Phase::Running {
                return Err(EngineError::State(format!(
                    "the container shares the {what} of {}, which does not run: start it first",
                    found.info.name
                )));
            }
        }
        Ok(())
    }
}
