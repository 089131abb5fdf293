//! Creates standalone containers: their records and files.

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_image::Image;
use skep_model::{StandaloneNetwork, StandaloneSpec, validate_container_name, validate_standalone};
use skep_runtime::Env;

use super::connect::StandaloneNetworks;
use super::platform::check_platform;
use super::settings;
use crate::containers::creation::factory::ContainerFactory;
use crate::containers::creation::launch::Launcher;
use crate::containers::creation::{ContainerRequest, PreparedContainer};
use crate::containers::dependencies::Dependencies;
use crate::containers::lifecycle::cleanup::Cleanup;
use crate::containers::lifecycle::process::ProcessControl;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::state::Phase;
use crate::containers::store::directory::Directories;
use crate::containers::store::records::ContainerStore;
use crate::containers::store::restart_queue::RestartQueue;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::images::Images;
use crate::keeper::client::Keeper;
use crate::volumes::Volumes;

fn check(name: Option<&str>, spec: &StandaloneSpec) -> Result<(), EngineError> {
    validate_standalone(spec)?;
    if let Some(name) = name {
        // Without the field's name: the reason already contains it, as Docker's text does.
        validate_container_name("name", name).map_err(|error| EngineError::Invalid(error.reason))?;
    }
    Ok(())
}

/// Creates, starts, changes, stops and removes standalone containers.
#[derive(Debug)]
pub struct StandaloneContainers {
    pub(super) env: Env,
    pub(super) images: Arc<Images>,
    pub(super) volumes: Arc<Volumes>,
    pub(super) table: Arc<ContainerTable>,
    pub(super) keeper: Arc<Keeper>,
    pub(super) directories: Arc<Directories>,
    pub(super) data_root: PathBuf,
    pub(super) restarts: Arc<RestartQueue>,
    pub(super) store: Arc<ContainerStore>,
    pub(super) processes: Arc<ProcessControl>,
    pub(super) cleanup: Arc<Cleanup>,
    pub(super) factory: Arc<ContainerFactory>,
    pub(super) launcher: Arc<Launcher>,
    pub(super) connections: Arc<StandaloneNetworks>,
    /// Held from the choice of a container's ports until the table has them.
    pub(super) choosing_ports: Mutex<()>,
}

impl StandaloneContainers {
    pub(crate) fn new(
        shared: &Dependencies,
        processes: &Arc<ProcessControl>,
        cleanup: &Arc<Cleanup>,
        factory: &Arc<ContainerFactory>,
        launcher: &Arc<Launcher>,
        connections: &Arc<StandaloneNetworks>,
    ) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            images: shared.images.clone(),
            volumes: shared.volumes.clone(),
            table: shared.table.clone(),
            keeper: shared.keeper.clone(),
            directories: shared.directories.clone(),
            data_root: shared.data_root.clone(),
            restarts: shared.restarts.clone(),
            store: shared.store.clone(),
            processes: processes.clone(),
            cleanup: cleanup.clone(),
            factory: factory.clone(),
            launcher: launcher.clone(),
            connections: connections.clone(),
            choosing_ports: Mutex::default(),
        })
    }

    /// Creates a container without starting it, under a generated name if none is given, and returns its id.
    /// Its record is on disk when this returns.
    ///
    /// # Errors
    /// When the spec is wrong, the name is taken, there is no such image, or the disk fails. Nothing is left
    /// then.
    pub async fn create(
        self: &Arc<Self>,
        name: Option<&str>,
        spec: &StandaloneSpec,
    ) -> Result<String, EngineError> {
        // Docker shows names with a slash in front, and takes them back so.
        let name = name.map(|name| name.strip_prefix('/').unwrap_or(name));
        check(name, spec)?;
        let image = self.images.find(&spec.container.image).await?;
        let layers = self.images.layers(&image).await?;
        self.create_from_image(name, spec, (&image, layers), |info| info).await.map_err(|error| match error {
            // To Docker's clients, "not found" means that the image must be pulled.
            EngineError::NoContainer(_) => EngineError::Invalid(error.to_string()),
            other => other,
        })
    }

    /// The same with the image itself, which needs no name, and its layers, the topmost first. `complete` adds to the
    /// record what no spec says.
    pub(crate) async fn create_from_image(
        self: &Arc<Self>,
        name: Option<&str>,
        spec: &StandaloneSpec,
        (image, layers): (&Image, Vec<PathBuf>),
        complete: impl FnOnce(ContainerInfo) -> ContainerInfo + Send,
    ) -> Result<String, EngineError> {
        check(name, spec)?;
        check_platform(spec, image)?;
        let image = settings::adjusted(image, spec);
        let mut spec = spec.clone();
        if let StandaloneNetwork::Container(other) = &mut spec.network {
            // It keeps the other container even if that gets another name, and has its host name, too.
            let found = self.table.find(other)?;
            other.clone_from(&found.info.id);
            spec.container.hostname.clone_from(&found.info.hostname);
        }
        let PreparedContainer { info, launch, spec: whole } =
            self.describe_standalone(name, &spec, (&image, layers)).await?;
        // Reserves the name. Others see the container only once its files exist.
        let info = complete(settings::record(info, launch, &spec, &image.config.exposed_ports));
        let container = self.table.insert_named(info)?;
        let id = container.info.id.clone();
        if let Err(error) = self.factory.create(container.info.clone(), whole).await {
            self.table.remove(&id);
            self.volumes.leave(&container.info.mounts, true).await?;
            return Err(error);
        }
        container.state.update(|state| state.phase = Phase::Created);
        self.store.announce("create", &container);
        Ok(id)
    }

    async fn describe_standalone(
        &self,
        name: Option<&str>,
        spec: &StandaloneSpec,
        (image, layers): (&Image, Vec<PathBuf>),
    ) -> Result<PreparedContainer, EngineError> {
        let random = || self.env.random().id();
        let free = || skep_model::free_name(random(), |name| self.table.has_name(name));
        let mut described = self.factory.describe(ContainerRequest {
            id: crate::containers::store::id::from_random(random(), random()),
            name: name.map_or_else(free, str::to_owned),
            spec: self.with_volumes_from(spec.container.clone(), &spec.neighbours.volumes_from)?,
            resources: &spec.resources,
            log: &spec.log,
            neighbours: &spec.neighbours,
            on_host_network: spec.network == StandaloneNetwork::Host,
            image,
            layers,
        })?;
        let directory = self.directories.of(&described.info.id);
        for mount in &spec.image_mounts {
            let image = self.images.find(&mount.image).await?;
            let layers = self.images.layers(&image).await?;
            settings::mount_image(&mut described, &directory, mount, (image, layers));
        }
        Ok(described)
    }
}
