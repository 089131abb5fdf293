//! The engine's operations on volumes, for containers and for users.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{ContainerSpec, Labels, MountKind, validate_volume_name, validate_volume_options};

use super::volume::Volume;
use crate::container::{Container, ContainerInfo};
use crate::engine::Engine;
use crate::error::EngineError;
use crate::event::EngineEvent;
use crate::mounts::volume_name;

impl Engine {
    /// All volumes of this node, sorted by name.
    pub fn volumes(&self) -> Vec<Volume> {
        self.volumes.all()
    }

    /// One volume.
    ///
    /// # Errors
    /// When there is none.
    pub fn volume(&self, name: &str) -> Result<Volume, EngineError> {
        self.volumes.get(name).ok_or_else(|| EngineError::NoVolume(name.to_owned()))
    }

    /// The path of a volume's data on the host.
    pub fn volume_path(&self, name: &str) -> std::path::PathBuf {
        super::data_of(self.volumes.root(), name)
    }

    /// The ids of the containers that use a volume, running or not. A container whose volumes are unknown
    /// counts too.
    pub fn volume_users(&self, name: &str) -> Vec<String> {
        let has = |container: &Container| {
            container.info.mounts.iter().any(|mount| mount.name == name)
                || container.damage.as_ref().is_some_and(|damage| damage.any_volume)
        };
        let all = self.registry.all();
        all.iter().filter(|container| has(container)).map(|container| container.info.id.clone()).collect()
    }

    /// Creates a volume, or returns the existing one with this name. Without a name, one is generated.
    ///
    /// # Errors
    /// When the name or an option is wrong, the volume exists with other options, or the disk fails.
    pub async fn create_volume(
        self: &Arc<Self>,
        name: &str,
        labels: Labels,
        options: Labels,
    ) -> Result<Volume, EngineError> {
        let created_ns = self.env.now().as_nanos();
        let wanted = Volume { name: name.to_owned(), labels, options, created_ns };
        let wanted = match name {
            "" => {
                let random = || self.env.random().id();
                Volume { name: format!("{:032x}{:032x}", random(), random()), ..wanted }.unnamed()
            }
            _ => wanted,
        };
        let engine = Arc::clone(self);
        let made = tokio::task::spawn_blocking(move || engine.ensure_volume(wanted, false));
        made.await.map_err(|_| EngineError::Stopped)?
    }

    /// Removes a volume with its data. With `force`, a missing volume is not an error.
    ///
    /// # Errors
    /// When there is no such volume, a container uses it, or part of it cannot be removed.
    pub async fn remove_volume(self: &Arc<Self>, name: &str, force: bool) -> Result<(), EngineError> {
        match self.drop_volume(name.to_owned()).await? {
            true => Ok(()),
            false if force => Ok(()),
            false => Err(EngineError::NoVolume(name.to_owned())),
        }
    }

    /// Removes the volumes that no container uses and that match `wanted`. Returns their names and the total
    /// size of their data in bytes.
    ///
    /// # Errors
    /// When part of a volume cannot be removed. Call it again to remove the rest.
    pub async fn prune_volumes(
        self: &Arc<Self>,
        wanted: impl Fn(&Volume) -> bool + Send,
    ) -> Result<(Vec<String>, u64), EngineError> {
        let (mut names, mut bytes) = (Vec::new(), 0);
        for volume in self.volumes.all().into_iter().filter(|volume| wanted(volume)) {
            let (engine, name) = (Arc::clone(self), volume.name.clone());
            let size = tokio::task::spawn_blocking(move || engine.volumes.size_bytes(&name));
            let size = size.await.map_err(|_| EngineError::Stopped)?;
            match self.drop_volume(volume.name.clone()).await {
                Ok(true) => {
                    names.push(volume.name);
                    bytes += size;
                }
                Ok(false) | Err(EngineError::VolumeInUse { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok((names, bytes))
    }

    /// Creates a container's missing volumes, and mounts the file systems that belong to them. Blocks.
    pub(crate) fn ready_volumes(&self, id: &str, spec: &ContainerSpec) -> Result<(), EngineError> {
        let created_ns = self.env.now().as_nanos();
        for mount in &spec.mounts {
            let MountKind::Volume(volume) = &mount.kind else { continue };
            let wanted = Volume {
                name: volume_name(id, volume, &mount.target),
                labels: volume.labels.clone(),
                options: volume.options.clone(),
                created_ns,
            };
            let wanted = if volume.name.is_empty() { wanted.unnamed() } else { wanted };
            self.ensure_volume(wanted, true)?;
        }
        Ok(())
    }

    /// The same for a container that exists already. Blocks.
    pub(crate) fn reopen_volumes(&self, info: &ContainerInfo) -> Result<(), EngineError> {
        for mount in info.mounts.iter().filter(|mount| !mount.name.is_empty()) {
            let wanted = Volume { name: mount.name.clone(), ..Volume::default() };
            self.ensure_volume(if mount.anonymous { wanted.unnamed() } else { wanted }, true)?;
        }
        Ok(())
    }

    /// Cleans up after a removed container: unmounts volumes that no other container uses, and with
    /// `anonymous` removes its anonymous volumes.
    pub(crate) async fn leave_volumes(
        self: &Arc<Self>,
        info: &ContainerInfo,
        anonymous: bool,
    ) -> Result<(), EngineError> {
        for mount in info.mounts.iter().filter(|mount| !mount.name.is_empty()) {
            let name = mount.name.clone();
            if mount.anonymous && anonymous {
                match self.drop_volume(name).await {
                    Ok(_) | Err(EngineError::VolumeInUse { .. }) => {}
                    Err(error) => return Err(error),
                }
                continue;
            }
            let engine = Arc::clone(self);
            let released = tokio::task::spawn_blocking(move || {
                engine.volumes.release(&name, || engine.volume_users(&name))
            });
            released.await.map_err(|_| EngineError::Stopped)??;
        }
        Ok(())
    }

    fn ensure_volume(&self, wanted: Volume, use_now: bool) -> Result<Volume, EngineError> {
        let invalid = |error: skep_model::Invalid| EngineError::Invalid(error.reason);
        validate_volume_name("name", &wanted.name).map_err(invalid)?;
        validate_volume_options("options", &wanted.options).map_err(invalid)?;
        let (volume, made) = self.volumes.ensure(wanted, use_now)?;
        if made {
            self.announce_volume("create", &volume.name);
        }
        Ok(volume)
    }

    async fn drop_volume(self: &Arc<Self>, name: String) -> Result<bool, EngineError> {
        let engine = Arc::clone(self);
        let removed = tokio::task::spawn_blocking(move || {
            let removed = engine.volumes.remove(&name, || engine.volume_users(&name))?;
            if removed {
                engine.announce_volume("destroy", &name);
            }
            Ok(removed)
        });
        removed.await.map_err(|_| EngineError::Stopped)?
    }

    fn announce_volume(&self, action: &'static str, name: &str) {
        let attributes = BTreeMap::from([("driver".to_owned(), "local".to_owned())]);
        let at_ns = self.env.now().as_nanos();
        self.events.announce(EngineEvent { kind: "volume", action, id: name.to_owned(), attributes, at_ns });
    }
}
