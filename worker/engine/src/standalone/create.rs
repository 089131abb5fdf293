//! Creates standalone containers: their records and files.

use std::path::PathBuf;
use std::sync::Arc;

use skep_image::Image;
use skep_model::{
    NetworkMode, StandaloneNetwork, StandaloneSpec, validate_container_name, validate_standalone,
};

use super::recipe::{self, NodeSettings};
use super::restart::StoredMode;
use super::surroundings::check_platform;
use crate::container::{Container, ContainerInfo};
use crate::container_state::{ContainerState, Phase};
use crate::directory::{Durability, StoredContainer};
use crate::engine::Engine;
use crate::error::EngineError;
use crate::forwarding::ForwardTarget;
use crate::host_facts::host_name;
use crate::image_volumes::with_image_volumes;
use crate::isolation;
use crate::process::signal_number;

fn check(name: Option<&str>, spec: &StandaloneSpec) -> Result<(), EngineError> {
    validate_standalone(spec)?;
    if let Some(name) = name {
        // Without the field's name: the reason already contains it, as Docker's text does.
        validate_container_name("name", name).map_err(|error| EngineError::Invalid(error.reason))?;
    }
    Ok(())
}

impl Engine {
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
        check(name, spec)?;
        let image = self.image(&spec.container.image).await?;
        let (images, found) = (self.images.clone(), image.clone());
        let layers = self.env.spawn_blocking("layers", move || images.layers(&found)).await?;
        self.create_of(name, spec, (&image, layers), |info| info).await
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
        let container = self.with_volumes_from(spec.container.clone(), &spec.surroundings.volumes_from)?;
        let container = self.with_api_socket(container)?;
        let container = with_image_volumes(container, &image.config)?;
        let mut spec = StandaloneSpec { container, ..spec.clone() };
        if let StandaloneNetwork::Container(other) = &mut spec.network {
            // It keeps the other container even if that gets another name, and has its host name, too.
            let found = self.registry.find(other)?;
            other.clone_from(&found.info.id);
            spec.container.hostname.clone_from(&found.info.hostname);
        }
        let spec = &spec;
        let info = complete(self.standalone_record(name, spec, (image, layers))?);
        let id = info.id.clone();
        // Reserves the name. Others see the container only once its files exist.
        let container = self.registry.insert_named(info)?;
        if let Err(error) = self.write_new(&container, spec).await {
            self.registry.remove(&id);
            self.leave_volumes(&container.info, true).await?;
            return Err(error);
        }
        container.state.update(|state| state.phase = Phase::Created);
        self.announce("create", &container);
        Ok(id)
    }

    fn standalone_record(
        &self,
        name: Option<&str>,
        spec: &StandaloneSpec,
        image: (&Image, Vec<PathBuf>),
    ) -> Result<ContainerInfo, EngineError> {
        let random = || self.env.random().id();
        let id = format!("{:032x}{:032x}", random(), random());
        let name = name.map_or_else(
            || skep_model::free_name(random(), |name| self.registry.has_name(name)),
            str::to_owned,
        );
        let directory = self.directories.of(&id);
        let node = NodeSettings {
            directory: &directory,
            cgroup_parent: &self.cgroup_parent,
            volumes: self.volumes.root(),
            host: host_name(),
            created_ns: self.env.now().as_nanos(),
        };
        let mut info = recipe::record((id, name), spec, image, node);
        if let Some(standalone) = &mut info.standalone {
            let on_host = spec.network == StandaloneNetwork::Host;
            let network = if on_host { NetworkMode::Host } else { NetworkMode::Swarm };
            isolation::apply(&mut standalone.config, &spec.container, network)?;
            standalone.surroundings = self.surroundings(&spec.surroundings, &mut standalone.config)?;
        }
        info.forward = ForwardTarget::of(&spec.log, &info)
            .map_err(|reason| EngineError::Invalid(format!("log options: {reason}")))?;
        if info.command.is_empty() {
            return Err(EngineError::Invalid(format!(
                "no command specified: neither the call nor the image {} says what to run",
                info.image
            )));
        }
        if signal_number(&info.stop_signal).is_none() {
            let text = format!("'{}' is not a signal that this machine knows", info.stop_signal);
            return Err(EngineError::Invalid(text));
        }
        Ok(info)
    }

    async fn write_new(
        self: &Arc<Self>,
        container: &Arc<Container>,
        spec: &StandaloneSpec,
    ) -> Result<(), EngineError> {
        let (engine, info, spec) = (Arc::clone(self), container.info.clone(), spec.container.clone());
        let written = tokio::task::spawn_blocking(move || {
            // A build holds its layers itself.
            if !info.of_build {
                engine.images.confirm(&info.image_id, &info.image)?;
            }
            engine.ready_volumes(&info.id, &spec)?;
            let directory = engine.directories.of(&info.id);
            let stored = StoredContainer { info, ended: None };
            // The log file exists from the beginning, so that a client that attaches before the start misses
            // nothing.
            let files = [("container.log", String::new())];
            let written = directory.create_for(&stored.info, &files);
            let written = written.and_then(|()| directory.write(&stored, Durability::New));
            if written.is_err() {
                directory.remove()?;
            }
            written
        });
        written.await.map_err(|_| EngineError::Stopped)?
    }

    /// Finds a standalone container by id, name or prefix of its id.
    pub(crate) fn standalone(&self, reference: &str, verb: &str) -> Result<Arc<Container>, EngineError> {
        let container = self.registry.find(reference)?;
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
    pub(crate) async fn renote(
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
        self.registry.replace(info.clone());
        let (engine, container) = (Arc::clone(self), self.registry.find(&info.id)?);
        let written = tokio::task::spawn_blocking(move || engine.write_record(&container, ended, durability));
        written.await.map_err(|_| EngineError::Stopped)?
    }
}

/// What must be on disk of a container's start or end.
pub(crate) fn of_run(info: &ContainerInfo) -> Durability {
    let restarts = info.standalone.as_ref().is_some_and(|own| own.restarts.mode != StoredMode::Never);
    if restarts { Durability::This } else { Durability::Either }
}
