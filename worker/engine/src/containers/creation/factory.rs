//! Describes a new container, and creates its volumes and its directory.

use std::path::PathBuf;
use std::sync::Arc;

use skep_image::Image;
use skep_model::{ContainerSpec, LogDriver, LogFiles, Neighbours, Resources};
use skep_runtime::Env;

use super::image_volumes::with_image_volumes;
use super::isolation;
use super::keeper_config::{self, RequestedContainer};
use crate::containers::api_socket::ApiSocket;
use crate::containers::dependencies::Dependencies;
use crate::containers::lifecycle::process::signal_number;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::container::StoredContainer;
use crate::containers::model::host_settings::Launch;
use crate::containers::model::log_target::ForwardTarget;
use crate::containers::store::directory::{Directories, Durability};
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::host::cdi::CdiStore;
use crate::host::facts::host_name;
use crate::images::Images;
use crate::volumes::Volumes;

/// The keeper's limit for a host name.
const HOSTNAME_LETTERS_MAX: usize = 63;

/// What a new container should be.
pub(crate) struct ContainerRequest<'a> {
    pub(crate) id: String,
    pub(crate) name: String,
    /// Its spec, with templates filled in.
    pub(crate) spec: ContainerSpec,
    pub(crate) resources: &'a Resources,
    pub(crate) log: &'a LogDriver,
    pub(crate) neighbours: &'a Neighbours,
    pub(crate) on_host_network: bool,
    pub(crate) image: &'a Image,
    /// The image's layers, the topmost first.
    pub(crate) layers: Vec<PathBuf>,
}

/// A container that does not exist yet.
pub(crate) struct PreparedContainer {
    /// Its record, without networks and ports.
    pub(crate) info: ContainerInfo,
    pub(crate) launch: Launch,
    /// Its spec with all its mounts.
    pub(crate) spec: ContainerSpec,
}

/// Turns specs into the records, volumes and directories of new containers.
#[derive(Debug)]
pub(crate) struct ContainerFactory {
    pub(super) env: Env,
    pub(super) images: Arc<Images>,
    pub(super) volumes: Arc<Volumes>,
    pub(super) table: Arc<ContainerTable>,
    pub(super) directories: Arc<Directories>,
    pub(super) api_socket: Arc<ApiSocket>,
    pub(super) cgroup_parent: String,
    pub(super) cdi: Arc<CdiStore>,
}

impl ContainerFactory {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            images: shared.images.clone(),
            volumes: shared.volumes.clone(),
            table: shared.table.clone(),
            directories: shared.directories.clone(),
            api_socket: shared.api_socket.clone(),
            cgroup_parent: shared.cgroup_parent.clone(),
            cdi: shared.cdi.clone(),
        })
    }

    /// Works out what a container is, and how it is launched.
    ///
    /// # Errors
    /// When it has no command, or this node cannot do what it asks for.
    pub(crate) fn describe(&self, request: ContainerRequest<'_>) -> Result<PreparedContainer, EngineError> {
        let ContainerRequest { id, name, spec, resources, log, neighbours, on_host_network, image, layers } =
            request;
        let mut spec = with_image_volumes(self.api_socket.offer(spec)?, &image.config)?;
        if on_host_network && spec.hostname.is_empty() {
            spec.hostname = host_name().chars().take(HOSTNAME_LETTERS_MAX).collect();
        }
        let requested = RequestedContainer {
            container: &spec,
            resources,
            log: LogFiles::of(log)?,
            volumes: self.volumes.root(),
        };
        let created_ns = self.env.now().as_nanos();
        let mut info = ContainerInfo {
            name,
            on_host_network,
            created_ns,
            ..keeper_config::made_of(id, requested, image)
        };
        if info.command.is_empty() {
            let text =
                format!("no command specified: the image {} does not say what to run either", info.image);
            return Err(EngineError::Invalid(text));
        }
        if signal_number(&info.stop_signal).is_none() {
            let text = format!("'{}' is not a signal that this machine knows", info.stop_signal);
            return Err(EngineError::Invalid(text));
        }
        info.forward = ForwardTarget::of(log, &info)
            .map_err(|reason| EngineError::Invalid(format!("log options: {reason}")))?;
        let directory = self.directories.of(&info.id);
        let mut config =
            keeper_config::configuration(requested, &info, layers, &directory, &self.cgroup_parent);
        isolation::apply(&mut config, &spec, on_host_network)?;
        let host_settings = self.host_settings(&spec.host_settings, neighbours, &mut config)?;
        Ok(PreparedContainer { info, launch: Launch { config, host_settings }, spec })
    }

    /// Creates the volumes and the directory of a container that is in the table. Its record is on disk when this
    /// returns, as far as it has to outlive a power failure.
    pub(crate) async fn create(
        self: &Arc<Self>,
        info: ContainerInfo,
        spec: ContainerSpec,
    ) -> Result<(), EngineError> {
        let this = Arc::clone(self);
        let write = move || {
            // The image may have been pruned a moment ago. A build holds its layers itself.
            if !info.of_build {
                this.images.store.confirm(&info.image_id, &info.image)?;
            }
            for mount in info.mounts.iter().filter(|mount| !mount.image_id.is_empty()) {
                this.images.store.confirm(&mount.image_id, &mount.source)?;
            }
            this.volumes.ready(&info.id, &spec)?;
            let directory = this.directories.of(&info.id);
            let stored = StoredContainer { info, ended: None };
            // The log file exists from the beginning, so that a client that follows it before the start misses nothing.
            let written = directory.create_for(&stored.info, &[("container.log", String::new())]);
            let written = written.and_then(|()| directory.write(&stored, Durability::New));
            if written.is_err() {
                directory.remove()?;
            }
            written
        };
        self.env.spawn_blocking("container", write).await?
    }
}
