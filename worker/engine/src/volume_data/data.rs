//! The handle on the data of a node's volumes, and the directories of their copies.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::FutureExt;
use skep_model::{BoundVolume, DataId, HeldCopy, validate_volume_name};
use skep_runtime::Latest;
use skep_snapshot::{Roots, Stop};

use super::copy_note::Lineages;
use super::writers::Writers;
use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::host::disk_space::DiskSpace;
use crate::volumes::{ClosedGates, Gates, Volume, Volumes};

pub(super) const SERVICE_LABEL: &str = "com.docker.swarm.service.name";

pub(super) type Result<T> = std::result::Result<T, EngineError>;

/// Copies, replaces and restores the data of this node's volumes.
///
/// Operations on the mirror of a key run one after the other, and so do those on its replica. Dropping a future cancels
/// its work, except for renames that have begun.
#[derive(Clone, Debug)]
pub struct VolumeData {
    pub(super) volumes: Arc<Volumes>,
    pub(super) writers: Arc<dyn Writers>,
    pub(super) table: Arc<ContainerTable>,
    turns: Arc<Gates>,
    /// A change makes the node describe itself again.
    pub(crate) reported_copies: Latest<Vec<HeldCopy>>,
}

/// The two kinds of copies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CopyKind {
    Mirrors,
    Replicas,
}

/// The directory of a mirror or a replica, which nobody else uses while this exists.
#[derive(Debug)]
pub(super) struct LockedCopy {
    pub(super) directory: PathBuf,
    _closed: ClosedGates,
}

struct CancelOnDrop(Stop);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

impl VolumeData {
    /// Finishes the promotions that a crash interrupted.
    pub(crate) async fn open(
        volumes: Arc<Volumes>,
        table: Arc<ContainerTable>,
        writers: Arc<dyn Writers>,
    ) -> Result<Self> {
        let data =
            Self { volumes, writers, table, turns: Arc::default(), reported_copies: Latest::new(Vec::new()) };
        let finish = |data: &Self, _: &Stop| {
            for key in data.keys(CopyKind::Replicas) {
                if let Err(error) = data.finish_promotion(&data.directory(CopyKind::Replicas).join(&key)) {
                    tracing::warn!(key, %error, "cannot finish turning a copy into volumes");
                }
            }
            Ok(())
        };
        data.blocking(finish).await?;
        Ok(data)
    }

    /// Removes the mirrors with other keys. It waits for those that are in use.
    pub async fn keep_mirrors(&self, kept: &BTreeSet<String>) {
        let keys = self.blocking(|data, _| Ok(data.keys(CopyKind::Mirrors))).await.unwrap_or_default();
        for key in keys.iter().filter(|key| !kept.contains(*key)) {
            if let Err(error) = self.remove_mirror(key).await {
                tracing::warn!(key, %error, "cannot remove a snapshot of volumes that is no longer needed");
            }
        }
    }

    /// Whether a point in time with this key would have to wait for another.
    pub fn is_mirror_busy(&self, key: &str) -> bool {
        self.lock_copy(CopyKind::Mirrors, key).now_or_never().is_none()
    }

    /// Gives each volume its next generation, for a backup that is not made from a point in time.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    pub async fn next_generations(&self, volumes: Vec<String>) -> Result<Lineages> {
        self.blocking(move |data, _| Ok(data.advance(&volumes))).await
    }

    /// Blocks.
    pub(super) fn advance(&self, volumes: &[String]) -> Lineages {
        volumes.iter().map(|name| (name.clone(), self.volumes.store.next_generation(name))).collect()
    }

    /// Removes the mirrors that are not in use, if the disk is nearly full. They are only a cache.
    pub async fn make_room(&self) {
        if DiskSpace::of(self.volumes.root()).is_ok_and(|disk| disk.is_short())
            && let Err(error) = self.blocking(|data, _| data.drop_idle_mirrors()).await
        {
            tracing::warn!(%error, "cannot remove a snapshot of volumes to make room");
        }
    }

    /// Blocks.
    pub(super) fn drop_idle_mirrors(&self) -> Result<()> {
        for key in self.keys(CopyKind::Mirrors) {
            if let Some(Ok(turn)) = self.lock_copy(CopyKind::Mirrors, &key).now_or_never() {
                self.volumes.discard(&turn.directory)?;
            }
        }
        Ok(())
    }

    /// Checks that volumes have this data, as far as its ids are known.
    ///
    /// # Errors
    /// When one is missing or has another id, or a container still uses the directory that was in its place.
    pub async fn check_data(&self, wanted: Vec<BoundVolume>) -> Result<()> {
        if wanted.is_empty() {
            return Ok(());
        }
        let check = |data: &Self, one: &BoundVolume| match data.directory_replaced_in_use(&one.name) {
            Some(directory) => Err(EngineError::State(format!(
                "{directory} was replaced while a container uses it: put the old directory back, or restart the service"
            ))),
            None => data.volumes.store.check(one),
        };
        self.blocking(move |data, _| wanted.iter().try_for_each(|one| check(data, one))).await
    }

    /// The directory of a volume, if it was deleted or replaced under a running container. That still has the old one. Blocks.
    pub(crate) fn directory_replaced_in_use(&self, name: &str) -> Option<String> {
        let directory = self.volumes.store.replaced_directory(name)?;
        let users = self.users(&[name.to_owned()]);
        users.iter().any(|container| container.state.get().phase == Phase::Running).then_some(directory)
    }

    /// The first of these paths that a container of this host could not bind.
    pub async fn missing_source(&self, paths: Vec<String>) -> Option<String> {
        let is_missing =
            |path: &String| !skep_model::DOCKER_SOCKETS.contains(&path.as_str()) && !Path::new(path).exists();
        self.blocking(move |_, _| Ok(paths.into_iter().find(is_missing))).await.ok().flatten()
    }

    /// Checks that stopping tasks would be enough to move the volumes, or with `replaces`, to replace their data.
    ///
    /// # Errors
    /// When a standalone container is in the way, or one that reaches the data by another name.
    pub fn check_only_tasks(&self, volumes: &[String], replaces: bool) -> Result<()> {
        let mut others = self.users(volumes).into_iter().filter(|container| container.info.task.is_none());
        match others.find(|container| replaces || container.state.get().phase != Phase::Exited) {
            Some(other) => Err(EngineError::State(format!(
                "the container {} uses {}, and is not a task: remove it first",
                other.info.name,
                volumes.iter().find(|name| other.may_mount(name)).map_or("", String::as_str)
            ))),
            None if replaces => {
                volumes.iter().try_for_each(|name| self.check_not_bound_within(name, volumes))
            }
            None => Ok(()),
        }
    }

    /// A container that binds a path in a volume's directory would go on writing to the replaced one, unless it is stopped
    /// as a user of one of the `stopped` volumes.
    fn check_not_bound_within(&self, name: &str, stopped: &[String]) -> Result<()> {
        self.directory_of(name).map_or(Ok(()), |directory| self.check_unbound(&directory, name, stopped))
    }

    fn directory_of(&self, volume: &str) -> Option<PathBuf> {
        Some(PathBuf::from(self.volumes.get(volume)?.directory()?))
    }

    /// The same for a directory that is about to become the volume with this name.
    pub(super) fn check_unbound(&self, directory: &Path, name: &str, stopped: &[String]) -> Result<()> {
        let goes_on = |container: &Arc<Container>| {
            container.state.get().phase != Phase::Exited
                && !stopped.iter().any(|own| container.may_mount(own))
        };
        for container in self.table.all().into_iter().filter(goes_on) {
            let mounts = container.info.mounts.iter();
            let mut paths =
                mounts.map(|it| self.directory_of(&it.name).unwrap_or_else(|| PathBuf::from(&it.source)));
            if let Some(path) = paths.find(|path| path.starts_with(directory)) {
                return Err(EngineError::State(format!(
                    "the container {} mounts {}, which is part of {name}: stop it, or its service, first",
                    container.info.name,
                    path.display()
                )));
            }
        }
        Ok(())
    }

    async fn remove_mirror(&self, key: &str) -> Result<()> {
        let turn = self.lock_copy(CopyKind::Mirrors, key).await?;
        self.blocking(move |data, _| {
            let turn = turn;
            data.volumes.discard(&turn.directory)
        })
        .await
    }

    pub(super) async fn lock_copy(&self, kind: CopyKind, key: &str) -> Result<LockedCopy> {
        if !(1..=255).contains(&key.len()) || key.contains(['/', '\0']) || key == "." || key == ".." {
            return Err(EngineError::Invalid(format!("{key:?} cannot be the name of a copy's directory")));
        }
        let closed = self.turns.close(&[format!("{kind:?}/{key}")]).await;
        Ok(LockedCopy { directory: self.directory(kind).join(key), _closed: closed })
    }

    pub(super) fn directory(&self, kind: CopyKind) -> PathBuf {
        self.volumes.root().join(match kind {
            CopyKind::Mirrors => ".mirrors",
            CopyKind::Replicas => ".replicas",
        })
    }

    /// Empty if they cannot be read.
    pub(super) fn keys(&self, kind: CopyKind) -> Vec<String> {
        self.read_keys(kind).unwrap_or_default()
    }

    pub(super) fn read_keys(&self, kind: CopyKind) -> std::io::Result<Vec<String>> {
        match std::fs::read_dir(self.directory(kind)) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Vec::new()),
            entries => entries?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect(),
        }
    }

    /// Runs work on a thread, and cancels it if the future is dropped.
    pub(super) async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self, &Stop) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let (data, stop) = (self.clone(), Stop::default());
        let _cancel = CancelOnDrop(stop.clone());
        skep_runtime::spawn_blocking(move || work(&data, &stop)).await?
    }

    /// A volume that exists and can be copied.
    pub(super) fn source(&self, name: &str) -> Result<Volume> {
        let volume = self.volumes.get(name).ok_or_else(|| EngineError::NoVolume(name.to_owned()))?;
        if volume.directory().is_none() && !self.volumes.path(name).exists() {
            return Err(EngineError::State(format!(
                "the data of volume {name} is missing: is its disk mounted?"
            )));
        }
        self.volumes.store.check_mounted(name)?;
        volume.check_savable().map(|()| volume)
    }

    pub(super) fn roots(&self, names: &[String]) -> Result<Roots> {
        names.iter().map(|name| Ok((name.clone(), self.root_of(name)?))).collect()
    }

    /// Where a volume's files are read.
    pub(super) fn root_of(&self, name: &str) -> Result<PathBuf> {
        let volume = self.volumes.get(name).unwrap_or_default();
        match volume.directory() {
            Some(directory) if self.volumes.root().starts_with(directory) => Err(EngineError::Invalid(
                format!("volume {name} cannot be saved: {directory} contains the node's data directory"),
            )),
            // With the dot, the directory itself may be a link.
            Some(directory) => {
                self.volumes.store.check_mounted(name).map(|()| Path::new(directory).join("."))
            }
            None => self.source(name).map(|_| self.volumes.path(name)),
        }
    }

    /// The volume that data with this name would replace; an empty record if there is none.
    pub(super) fn target(&self, name: &str) -> Result<Volume> {
        validate_volume_name("name", name).map_err(|error| EngineError::Invalid(error.reason))?;
        Ok(self.volumes.get(name).unwrap_or_default())
    }

    /// Checks that a copy can become the volume with this name.
    pub(super) fn check_target(&self, name: &str) -> Result<()> {
        self.target(name)?.check_savable()
    }

    /// The containers that mount one of the volumes, in any phase: those of tasks first, and then the oldest.
    pub(super) fn users(&self, names: &[String]) -> Vec<Arc<Container>> {
        let mut users = self.table.all();
        users.retain(|container| names.iter().any(|name| container.may_mount(name)));
        users.sort_by_key(|container| (container.info.task.is_none(), container.info.created_ns));
        users
    }
}

/// Whether two ids are known to be of different histories.
pub(super) fn are_unrelated(one: DataId, other: DataId) -> bool {
    one.is_known() && other.is_known() && one.history != other.history
}
