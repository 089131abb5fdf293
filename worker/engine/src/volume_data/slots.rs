//! The data of tasks: each starts only on that of its slot, which includes anonymous volumes and paths of the host.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_model::{AdoptedTask, BoundVolume, ContainerSpec, MountKind, TaskData};

use super::VolumeData;
use super::data::{Result, SERVICE_LABEL};
use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::state::Phase;
use crate::containers::store::id::container_id;
use crate::error::EngineError;
use crate::volumes::age::FileAge;
use crate::volumes::stored_mount::StoredMount;
use crate::volumes::{ANONYMOUS, CopySource, InitialContent, Owner, Volume, WritableCopy};

/// The versions of a task's writable copies, by their paths in the container.
pub(crate) type CopySources = BTreeMap<String, CopySource>;

/// The existing volumes that a task mounts in place of anonymous ones.
#[derive(Debug, Default)]
pub(crate) struct ReusedVolumes {
    /// By the path in the container.
    pub(crate) names: BTreeMap<String, String>,
    /// Whether the choice, or the content of one, depends on what a running container has yet to write.
    pub(crate) may_change: bool,
}

impl ReusedVolumes {
    /// The anonymous volumes that a container has.
    pub(crate) fn of(container: &ContainerInfo) -> Self {
        let own = container.mounts.iter().filter(|mount| mount.anonymous);
        Self {
            names: own.map(|mount| (mount.target.clone(), mount.name.clone())).collect(),
            may_change: false,
        }
    }

    pub(crate) fn mount_in(&self, spec: &mut ContainerSpec) {
        for mount in &mut spec.mounts {
            if let (MountKind::Volume(volume), Some(name)) = (&mut mount.kind, self.names.get(&mount.target))
            {
                volume.name.clone_from(name);
                // An unwritten one may go with its last container meanwhile, and is then created again.
                volume.labels.insert(ANONYMOUS.to_owned(), String::new());
            }
        }
    }
}

impl VolumeData {
    /// Gives the anonymous volumes of a task's container to its slot, and watches its directories. Repeating it changes
    /// nothing.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    pub async fn adopt(&self, task: &AdoptedTask) -> Result<()> {
        let Some(container) = self.table.get(&container_id(task.task)) else { return Ok(()) };
        let is_kept = |mount: &&StoredMount| mount.anonymous && task.data.keeps(!mount.image_id.is_empty());
        let mounts: Vec<StoredMount> = container.info.mounts.iter().filter(is_kept).cloned().collect();
        if container.state.get().phase == Phase::Making
            || (mounts.is_empty() && task.data.directories.is_empty())
        {
            return Ok(());
        }
        let task = task.clone();
        self.blocking(move |data, _| {
            for mount in &mounts {
                data.volumes.store.claim(
                    &mount.name,
                    owner(&task, &mount.target),
                    data.filling(&container, mount),
                );
            }
            for path in &task.data.directories {
                data.volumes.store.watch_directory(
                    path,
                    container.info.created_ns,
                    task.data.saved_directories.contains(path),
                );
            }
            Ok(())
        })
        .await
    }

    /// Fails unless this node has a task's data, apart from what users have removed. The empty mount point of a missing disk is no
    /// place for new data either.
    pub(crate) async fn check_task(&self, data: &TaskData) -> Result<()> {
        if data.volumes.is_empty() && data.directories.is_empty() {
            return Ok(());
        }
        let (wanted, directories) = (data.volumes.clone(), data.directories.clone());
        self.blocking(move |data, _| {
            for path in &directories {
                data.volumes.store.check_mounted(&skep_model::directory_volume(path))?;
            }
            wanted.iter().try_for_each(|it| data.volumes.store.check_unless_removed(it))
        })
        .await
    }

    /// For each mount of a container, whether it has data that was written after this time. In doubt, it has.
    pub(crate) async fn written_since(&self, container: &ContainerInfo, since_ns: u64) -> Vec<bool> {
        let mounts = container.mounts.clone();
        let written = self.blocking(move |data, _| {
            Ok(mounts.iter().map(|mount| data.volumes.is_written_since(mount, since_ns)).collect())
        });
        written.await.unwrap_or_else(|_| vec![true; container.mounts.len()])
    }

    /// Looks for first writes once a container has ended, since a program may save only as it stops.
    pub(crate) async fn look_at_ended(&self, container: &ContainerInfo) {
        if container.mounts.iter().all(|mount| mount.read_only || mount.volume().is_none()) {
            return;
        }
        let mounts = container.mounts.clone();
        let look = self.blocking(move |data, _| {
            Ok(mounts.iter().filter(|mount| data.volumes.is_written_now(mount)).count())
        });
        // It fails only if the daemon is shutting down, and the next one looks at everything.
        drop(look.await);
    }

    /// The container of the slot that has run last, if the task is to go on with its files.
    pub(crate) fn restarted_container(&self, task: &AdoptedTask) -> Option<Arc<Container>> {
        if task.data.restarts.is_empty() {
            return None;
        }
        let last = self.last_container(task)?;
        task.data.restarts.iter().any(|earlier| container_id(*earlier) == last.info.id).then_some(last)
    }

    fn last_container(&self, task: &AdoptedTask) -> Option<Arc<Container>> {
        let earlier = self.table.all().into_iter().filter(|container| has_run_in_slot(container, task));
        earlier.max_by_key(|container| container.info.created_ns)
    }

    /// The age of the data in each of the container's mounts, compared with the container.
    pub(crate) async fn mount_ages(&self, container: &ContainerInfo) -> Vec<FileAge> {
        let (mounts, created_ns) = (container.mounts.clone(), container.created_ns);
        let ages = self.blocking(move |data, _| {
            Ok(mounts.iter().map(|mount| data.volumes.data_age(mount, created_ns)).collect())
        });
        ages.await.unwrap_or_else(|_| vec![FileAge::Unknown; container.mounts.len()])
    }

    /// The processes of the running containers of the same image that may write to the volume of this one's mount at a position.
    pub(crate) fn other_writers(&self, container: &ContainerInfo, position: usize) -> Vec<i32> {
        let Some(name) = container.mounts.get(position).and_then(StoredMount::volume) else {
            return Vec::new();
        };
        let writes = |mount: &StoredMount| !mount.read_only && mount.volume().as_ref() == Some(&name);
        // A database's sidecar has another image, and does not fill its volume.
        let others = self.table.all().into_iter().filter(|other| {
            other.info.image_id == container.image_id && other.info.mounts.iter().any(writes)
        });
        let running = others.map(|other| other.state.get()).filter(|state| state.phase == Phase::Running);
        running.filter_map(|state| i32::try_from(state.pid?).ok()).collect()
    }

    /// Fills or updates the volumes that are writable copies, which are given by their targets.
    pub(crate) async fn update_copies(&self, container: &ContainerInfo, copies: CopySources) -> Result<()> {
        if copies.is_empty() {
            return Ok(());
        }
        let mounts = container.mounts.clone();
        self.blocking(move |data, _| {
            let mut copied = mounts.iter().filter_map(|mount| Some((mount, copies.get(&mount.target)?)));
            copied.try_for_each(|(mount, source)| data.volumes.update_copy(&mount.name, source))
        })
        .await
    }

    /// Chooses the volumes for a spec that includes those of its image and its writable copies.
    pub(crate) async fn reused(
        &self,
        task: AdoptedTask,
        spec: &ContainerSpec,
        image_id: String,
        copies: CopySources,
    ) -> Result<ReusedVolumes> {
        let anonymous = spec.mounts.iter().filter(|mount| {
            matches!(&mount.kind, MountKind::Volume(volume) if volume.name.is_empty() && volume.options.is_empty())
        });
        let targets: Vec<String> = anonymous.map(|mount| mount.target.clone()).collect();
        if targets.is_empty() {
            return Ok(ReusedVolumes::default());
        }
        self.blocking(move |data, _| {
            let mut reused = ReusedVolumes::default();
            for target in targets {
                let mut bound =
                    task.data.volumes.iter().filter(|own| Path::new(&own.target) == Path::new(&target));
                let copy = copies.get(&target);
                let is_slots = task.data.keeps(copy.is_some());
                let bound =
                    bound.find_map(|own| data.volumes.get(&own.name)).filter(|_| is_slots || copy.is_none());
                let of_slot = || if is_slots { data.of_slot(&task, &target) } else { None };
                let Some(volume) = bound.or_else(of_slot) else { continue };
                let filled_from = copy.map_or(&image_id, |copy| &copy.image_id);
                let is_kept = volume.unwritten.as_ref().is_none_or(|filled| filled.image_id == *filled_from);
                let needs_update =
                    copy.is_some_and(|copy| !WritableCopy::has(&data.volumes.path(&volume.name), copy));
                if !is_kept || needs_update {
                    let users = data.users(std::slice::from_ref(&volume.name));
                    reused.may_change |= users.iter().any(|user| user.state.get().phase == Phase::Running);
                }
                if is_kept {
                    reused.names.insert(target, volume.name);
                }
            }
            Ok(reused)
        })
        .await
    }

    /// The slot's volume at a path. If it has none, it gets that of its last container. Blocks.
    fn of_slot(&self, task: &AdoptedTask, target: &str) -> Option<Volume> {
        let (store, owner) = (&self.volumes.store, owner(task, target));
        store.owned_by(&owner).or_else(|| {
            let last = self.last_container(task)?;
            let is_it =
                |mount: &&StoredMount| mount.anonymous && Path::new(&mount.target) == Path::new(target);
            let mount = last.info.mounts.iter().find(is_it)?;
            store.claim(&mount.name, owner.clone(), self.filling(&last, mount));
            store.owned_by(&owner)
        })
    }

    /// The keeper fills volumes before the start. If a power cut has lost the time of that, every file counts as written.
    fn filling(&self, container: &Container, mount: &StoredMount) -> InitialContent {
        let state = container.state.get();
        let filled_ns = if state.phase == Phase::Created { self.volumes.now_ns() } else { state.started_ns };
        let image_id = if mount.image_id.is_empty() { &container.info.image_id } else { &mount.image_id };
        InitialContent { image_id: image_id.clone(), filled_ns }
    }
}

/// Fails if the slot has written to an anonymous volume that a container with this spec would lack, as when a new image has its
/// `VOLUME` elsewhere. No manager can see that.
pub(crate) fn check_anonymous_volumes(data: &TaskData, spec: &ContainerSpec) -> Result<()> {
    let is_mounted =
        |target: &str| spec.mounts.iter().any(|mount| Path::new(&mount.target) == Path::new(target));
    let mut written =
        data.volumes.iter().filter(|own| data.keeps_anonymous && !own.target.is_empty() && own.id.is_known());
    match written.find(|own| !is_mounted(&own.target) && !data.copies.contains(&own.target)) {
        Some(BoundVolume { name, target, .. }) => Err(EngineError::State(format!(
            "it has data in an anonymous volume at {target} ({name:.12}), and neither its image nor its file has a volume there any more. \
             To keep that data, list {target} under its volumes. To go on without it, list it under x-skep.disposable"
        ))),
        None => Ok(()),
    }
}

fn owner(task: &AdoptedTask, target: &str) -> Owner {
    let target: PathBuf = Path::new(target).components().collect();
    Owner { service: task.service.clone(), slot: task.slot, target: target.display().to_string() }
}

fn has_run_in_slot(container: &Container, task: &AdoptedTask) -> bool {
    let (info, state) = (&container.info, container.state.get());
    info.task.is_some()
        && info.labels.get(SERVICE_LABEL) == Some(&task.service)
        && (task.slot == 0 || info.name.starts_with(&format!("{}.{}.", task.service, task.slot)))
        && (state.started_ns != 0 || state.killed_with_host)
}
