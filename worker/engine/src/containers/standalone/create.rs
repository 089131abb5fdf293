//! Creates standalone containers: their records and files.

use std::path::PathBuf;
use std::sync::Arc;

use skep_image::Image;
use skep_model::{StandaloneNetwork, StandaloneSpec, validate_container_name, validate_standalone};

use super::platform::check_platform;
use super::restart::StoredMode;
use super::settings;
use crate::containers::Containers;
use crate::containers::creation::{Described, Order};
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::state::{ContainerState, Phase};
use crate::containers::store::directory::Durability;
use crate::error::EngineError;

fn check(name: Option<&str>, spec: &StandaloneSpec) -> Result<(), EngineError> {
    validate_standalone(spec)?;
    if let Some(name) = name {
        // Without the field's name: the reason already contains it, as Docker's text does.
        validate_container_name("name", name).map_err(|error| EngineError::Invalid(error.reason))?;
    }
    Ok(())
}

impl Containers {
    /// Creates a container without starting it, under a generated name if none is given, and returns its id.
    /// Its record is on disk when this returns.
    ///
    /// # Errors
    /// When the spec is wrong, the name is taken, there is no such image, or the disk fails. Nothing is left
    /// then.
    pub async fn create_standalone(
        self: &Arc<Self>,
        name: Option<&str>,
        spec: &StandaloneSpec,
    ) -> Result<String, EngineError> {
        // Docker shows names with a slash in front, and takes them back so.
        let name = name.map(|name| name.strip_prefix('/').unwrap_or(name));
        check(name, spec)?;
        let image = self.images.find(&spec.container.image).await?;
        let layers = self.images.layers(&image).await?;
        self.create_of(name, spec, (&image, layers), |info| info).await.map_err(|error| match error {
            // To Docker's clients, "not found" means that the image must be pulled.
            EngineError::NoContainer(_) => EngineError::Invalid(error.to_string()),
            other => other,
        })
    }

    /// The same with the image itself, which needs no name, and its layers, the topmost first. `complete` adds to the
    /// record what no spec says.
    pub(crate) async fn create_of(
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
        let Described { info, launch, spec: whole } =
            self.describe_standalone(name, &spec, (&image, layers)).await?;
        // Reserves the name. Others see the container only once its files exist.
        let info = complete(settings::record(info, launch, &spec, &image.config.exposed_ports));
        let container = self.table.insert_named(info)?;
        let id = container.info.id.clone();
        if let Err(error) = self.write_new(container.info.clone(), whole).await {
            self.table.remove(&id);
            self.volumes.leave(&container.info.mounts, true).await?;
            return Err(error);
        }
        container.state.update(|state| state.phase = Phase::Created);
        self.announce("create", &container);
        Ok(id)
    }

    async fn describe_standalone(
        &self,
        name: Option<&str>,
        spec: &StandaloneSpec,
        (image, layers): (&Image, Vec<PathBuf>),
    ) -> Result<Described, EngineError> {
        let random = || self.env.random().id();
        let free = || skep_model::free_name(random(), |name| self.table.has_name(name));
        let mut described = self.describe(Order {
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

    /// Finds a standalone container by id, name or prefix of its id.
    pub(crate) fn standalone(&self, reference: &str, verb: &str) -> Result<Arc<Container>, EngineError> {
        let container = self.table.find(reference)?;
        match &container.info.task {
            None => Ok(container),
            Some(task) => Err(EngineError::State(format!(
                "cannot {verb} container {}: it belongs to task {task}, which the swarm starts and removes; change its \
                 service instead",
                container.info.name
            ))),
        }
    }

    /// Replaces the record of a standalone container in memory and on disk.
    pub(crate) async fn rewrite_record(
        self: &Arc<Self>,
        info: ContainerInfo,
        ended: Option<ContainerState>,
    ) -> Result<(), EngineError> {
        self.note(info, ended, Durability::This).await
    }

    /// The same. Without a restart policy, a power failure may undo what concerns only one run.
    pub(super) async fn note_run(
        self: &Arc<Self>,
        info: ContainerInfo,
        ended: Option<ContainerState>,
    ) -> Result<(), EngineError> {
        let durability = of_run(&info);
        self.note(info, ended, durability).await
    }

    async fn note(
        self: &Arc<Self>,
        info: ContainerInfo,
        ended: Option<ContainerState>,
        durability: Durability,
    ) -> Result<(), EngineError> {
        self.table.replace(info.clone());
        let (containers, container) = (Arc::clone(self), self.table.find(&info.id)?);
        let written =
            skep_runtime::spawn_blocking(move || containers.write_record(&container, ended, durability));
        written.await?
    }
}

/// What must be on disk of a container's start or end.
pub(crate) fn of_run(info: &ContainerInfo) -> Durability {
    let restarts = info.standalone.as_ref().is_some_and(|own| own.restarts.mode != StoredMode::Never);
    if restarts { Durability::This } else { Durability::Either }
}
