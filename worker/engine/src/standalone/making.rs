//! Creates the container of a start at the keeper, and connects it to its networks.

use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::Arc;

use skep_keeper::config::ContainerConfig;
use skep_network::{NetworkError, namespace_of, new_namespace};
use skep_runtime::Task;

use crate::container::{Container, ContainerInfo};
use crate::container_state::Phase;
use crate::engine::Engine;
use crate::error::EngineError;
use crate::{isolation, network_connections, recipe};

/// The namespace for a container's own network, which the kernel takes a millisecond to make.
pub(super) type EarlyNetwork = Option<Task<skep_network::Result<OwnedFd>>>;

impl Engine {
    /// Begins to make a container's network namespace, if the keeper can take it. A keeper of an earlier version cannot.
    /// And network settings that a user wants must be there before the first link is.
    pub(super) fn begin_network(&self, info: &ContainerInfo) -> EarlyNetwork {
        let has_settings = info
            .standalone
            .as_ref()
            .is_some_and(|own| own.config.sysctls.keys().any(|key| key.starts_with("net.")));
        let early = info.has_own_network() && !has_settings && self.keeper.is_current();
        early.then(|| self.env.spawn("network namespace", new_namespace()))
    }

    /// Creates the container, whose process waits to be started, and connects it. Where it can, it does both at once.
    pub(super) async fn make_connected(
        self: &Arc<Self>,
        container: &Arc<Container>,
        early: EarlyNetwork,
    ) -> Result<(), EngineError> {
        let Some(early) = early else {
            let pid = self.make_standalone(container, None).await?;
            return match container.info.has_own_network() {
                true => self.connect_standalone(container, namespace_of(pid)?).await,
                false => Ok(()),
            };
        };
        let namespace = early.join().await.map_err(|_| EngineError::Stopped)??;
        let network = namespace.try_clone().map_err(EngineError::file("copy a descriptor".to_owned()))?;
        let (made, connected) = tokio::join!(
            self.make_standalone(container, Some(namespace)),
            self.connect_standalone(container, network)
        );
        made.and(connected)
    }

    /// Creates the container at the keeper and returns the id of its process, which waits to be started. `network` is the
    /// namespace that becomes its own one; without it, the keeper makes one.
    async fn make_standalone(
        self: &Arc<Self>,
        container: &Arc<Container>,
        network: Option<OwnedFd>,
    ) -> Result<i32, EngineError> {
        let (engine, made) = (Arc::clone(self), Arc::clone(container));
        let pid = tokio::task::spawn_blocking(move || {
            let info = &made.info;
            let Some(standalone) = &info.standalone else {
                return Err(EngineError::NoContainer(info.id.clone()));
            };
            engine.check_neighbours(standalone)?;
            let beside = standalone.network.beside();
            let files = match beside {
                Some(other) => engine.files_of(other)?,
                None => recipe::etc_files(info, &engine.search),
            };
            engine.directories.of(&info.id).create(&files)?;
            engine.reopen_volumes(info)?;
            let sources: Vec<&str> = info.mounts.iter().map(|mount| mount.source.as_str()).collect();
            engine.reopen_api_socket(&sources)?;
            // The daemon may run with other directories than when the container was created.
            let mut config =
                ContainerConfig { cgroup_parent: engine.cgroup_parent.clone(), ..standalone.config.clone() };
            isolation::renew_devices(&mut config);
            let mut config = standalone.surroundings.complete(config)?;
            engine.cdi.add(&standalone.surroundings.vendor_devices, &mut config)?;
            // The keeper opens it by its number. This call keeps it open until then, even if nobody waits any more.
            let path = |network: &OwnedFd| format!("/proc/{}/fd/{}", std::process::id(), network.as_raw_fd());
            config.later.network_at = network.as_ref().map(|network| path(network).into());
            config.process.env.extend(info.hidden.0.iter().cloned());
            engine.create_at_keeper(info, config, beside).map_err(|error| EngineError::of_start(error.into()))
        });
        let pid = pid.await.map_err(|_| EngineError::Stopped)??;
        container.state.update(|state| {
            // The process may have been killed already.
            if state.phase == Phase::Created {
                state.pid = u32::try_from(pid).ok();
            }
        });
        Ok(pid)
    }

    /// Copies of the files that tell a running container names and addresses, for one that shares its network.
    fn files_of(&self, other: &str) -> Result<Vec<(&'static str, String)>, EngineError> {
        let container = self.registry.find(other)?;
        if container.state.get().phase != Phase::Running {
            return Err(EngineError::State(format!(
                "cannot join network of a non running container: {}: start it first",
                container.info.name
            )));
        }
        let directory = self.directories.of(&container.info.id);
        let read = |name: &'static str| {
            let path = directory.path(name);
            let text = std::fs::read_to_string(&path);
            Ok((name, text.map_err(EngineError::file(format!("read {}", path.display())))?))
        };
        ["hosts", "hostname", "resolv.conf"].into_iter().map(read).collect()
    }

    async fn connect_standalone(
        self: &Arc<Self>,
        container: &Container,
        namespace: OwnedFd,
    ) -> Result<(), EngineError> {
        self.settle_ports(&container.info.ports).await;
        let attachment = network_connections::attachment(&container.info, namespace);
        match self.network.attach(attachment).await {
            Err(NetworkError::Port(taken)) => Err(taken.into()),
            other => Ok(other.map(drop)?),
        }
    }
}
