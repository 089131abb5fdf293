//! The operations on volumes, for containers and for users.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use skep_durable::Database;
use skep_model::{
    ContainerSpec, Labels, MountKind, NewSubpath, validate_volume_name, validate_volume_options,
};
use skep_runtime::{Env, Latest};

use super::data_ids::VolumeReport;
use super::files::delete;
use super::gates::Gates;
use super::origin::Origin;
use super::replacing::Replacement;
use super::sizes::measured;
use super::store::{GOING, STAGING, VolumeStore};
use super::stored_mount::StoredMount;
use super::subpaths::create_subpath;
use super::volume::{Volume, VolumeUsers, volume_name};
use super::watching::TICK_NS;
use super::writable_copy::{CopySource, WritableCopy};
use crate::error::EngineError;
use crate::event::{EngineEvent, EngineEvents};

/// The volumes of this node.
#[derive(Debug)]
pub struct Volumes {
    env: Env,
    events: EngineEvents,
    pub(crate) store: VolumeStore,
    pub(super) users: Arc<dyn VolumeUsers>,
    /// By the volume's name.
    pub(crate) gates: Gates,
}

impl Volumes {
    /// Reads the volumes in a directory, and their records in the database.
    pub(crate) async fn open(
        env: &Env,
        events: &EngineEvents,
        (root, database): (PathBuf, Database),
        users: Arc<dyn VolumeUsers>,
    ) -> Result<Self, EngineError> {
        let own = env.clone();
        let store = env.spawn_blocking("volumes", move || VolumeStore::open(own, root, &database)).await??;
        Ok(Self { env: env.clone(), events: events.clone(), store, users, gates: Gates::default() })
    }

    /// The directory with all volumes.
    pub(crate) fn root(&self) -> &Path {
        self.store.root()
    }

    /// What managers hear of the volumes.
    pub(crate) fn report(&self) -> &Latest<VolumeReport> {
        &self.store.report
    }

    /// The size of each volume in bytes, and the number of containers that use it, by name.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    pub async fn sizes(&self) -> Result<BTreeMap<String, (u64, u64)>, EngineError> {
        let all = self.all().into_iter().map(|volume| (volume.name.clone(), self.path(&volume.name)));
        let with_users = |(name, size): (String, u64)| {
            let users = self.users(&name).len() as u64;
            (name, (size, users))
        };
        Ok(measured(all.collect()).await?.into_iter().map(with_users).collect())
    }

    /// All volumes of this node, sorted by name.
    pub fn all(&self) -> Vec<Volume> {
        self.store.all()
    }

    /// The path of a volume's data on the host.
    pub fn path(&self, name: &str) -> PathBuf {
        super::data_of(self.store.root(), name)
    }

    /// The ids of the containers that use a volume, running or not. A container whose volumes are unknown
    /// counts too.
    pub fn users(&self, name: &str) -> Vec<String> {
        self.users.of_volume(name)
    }

    /// Creates a volume, or returns the existing one with this name. Without a name, one is generated.
    ///
    /// # Errors
    /// When the name or an option is wrong, the volume exists with other options, or the disk fails.
    pub async fn create(
        self: &Arc<Self>,
        name: &str,
        labels: Labels,
        options: Labels,
    ) -> Result<Volume, EngineError> {
        let created_ns = self.env.now().as_nanos();
        let wanted = Volume { name: name.to_owned(), labels, options, created_ns, ..Volume::default() };
        let wanted = match name {
            "" => {
                let random = || self.env.random().id();
                Volume { name: format!("{:032x}{:032x}", random(), random()), ..wanted }.unnamed()
            }
            _ => wanted,
        };
        let volumes = Arc::clone(self);
        let made = skep_runtime::spawn_blocking(move || volumes.ensure(wanted, false));
        made.await?
    }

    /// Removes a volume with its data. With `force`, a missing volume is not an error.
    ///
    /// # Errors
    /// When there is no such volume, a container uses it, or part of it cannot be removed.
    pub async fn remove(self: &Arc<Self>, name: &str, force: bool) -> Result<(), EngineError> {
        match self.drop_volume(name.to_owned(), false).await? {
            true => Ok(()),
            false if force => Ok(()),
            false => Err(EngineError::NoVolume(name.to_owned())),
        }
    }

    /// Gives a volume another name. It keeps its id, options and labels, but is no longer anonymous or set aside.
    ///
    /// # Errors
    /// When there is no such volume, the new name is taken or not valid, or a container holds the volume.
    pub async fn rename(self: &Arc<Self>, name: &str, new: &str) -> Result<(), EngineError> {
        let (volumes, names) = (Arc::clone(self), [name.to_owned(), new.to_owned()]);
        let closed = self.gates.close(&names).await;
        let renamed = skep_runtime::spawn_blocking(move || {
            let (_closed, [name, new]) = (closed, names);
            volumes.store.rename(&name, &new, &*volumes.users)?;
            volumes.announce_aside(&name, Some(new.as_str()));
            Ok::<(), EngineError>(())
        });
        renamed.await?
    }

    /// Removes the volumes that no container uses and that match `wanted`. Returns their names and the total
    /// size of their data in bytes.
    ///
    /// # Errors
    /// When part of a volume cannot be removed. Call it again to remove the rest.
    pub async fn prune(
        self: &Arc<Self>,
        wanted: impl Fn(&Volume) -> bool + Send,
    ) -> Result<(Vec<String>, u64), EngineError> {
        let (mut names, mut bytes) = (Vec::new(), 0);
        for volume in self.store.all().into_iter().filter(|volume| wanted(volume)) {
            let (volumes, name) = (Arc::clone(self), volume.name.clone());
            let size = skep_runtime::spawn_blocking(move || volumes.store.size_bytes(&name));
            let size = size.await?;
            match self.drop_volume(volume.name.clone(), volume.is_anonymous()).await {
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
    pub(crate) fn ready(&self, id: &str, spec: &ContainerSpec) -> Result<(), EngineError> {
        let created_ns = self.env.now().as_nanos();
        for mount in &spec.mounts {
            let MountKind::Volume(volume) = &mount.kind else { continue };
            let (name, mut labels) = (volume_name(id, volume, &mount.target), volume.labels.clone());
            // It is about this mount, not about the volume.
            labels.remove(NewSubpath::LABEL);
            let wanted = Volume {
                name: name.clone(),
                labels,
                options: volume.options.clone(),
                created_ns,
                ..Volume::default()
            };
            let wanted = if volume.name.is_empty() { wanted.unnamed() } else { wanted };
            self.ensure(wanted, true)?;
            if let Some(new) = NewSubpath::of(volume) {
                create_subpath(&self.path(&name), Path::new(&volume.subpath), new)
                    .map_err(EngineError::file(format!("create {} in volume {name}", volume.subpath)))?;
            }
        }
        Ok(())
    }

    /// Brings the writable copy of a project file in this volume to a version. Blocks.
    pub(crate) fn update_copy(&self, name: &str, source: &CopySource) -> Result<(), EngineError> {
        let created_ns = self.get(name).map_or(0, |volume| volume.created_ns);
        let latest = UNIX_EPOCH + Duration::from_nanos(created_ns.saturating_sub(2 * TICK_NS));
        let now = jiff::Timestamp::from_nanosecond(self.now_ns().into()).unwrap_or_default();
        let stamp = now.strftime("%Y%m%d-%H%M%S%.3f").to_string();
        let updated =
            self.store.locks.with(name, || WritableCopy::update(&self.path(name), source, latest, &stamp));
        updated.map_err(EngineError::file(format!("copy a project's file into volume {name}")))
    }

    /// The same for a container that exists already. Blocks.
    pub(crate) fn reopen(&self, mounts: &[StoredMount]) -> Result<(), EngineError> {
        for mount in mounts.iter().filter(|mount| !mount.name.is_empty()) {
            let wanted = Volume { name: mount.name.clone(), ..Volume::default() };
            self.ensure(if mount.anonymous { wanted.unnamed() } else { wanted }, true)?;
        }
        Ok(())
    }

    /// Cleans up after a removed container: unmounts volumes that no other container uses, and with
    /// `anonymous` removes its anonymous volumes.
    pub(crate) async fn leave(
        self: &Arc<Self>,
        mounts: &[StoredMount],
        anonymous: bool,
    ) -> Result<(), EngineError> {
        for mount in mounts.iter().filter(|mount| !mount.name.is_empty()) {
            let name = mount.name.clone();
            if mount.anonymous && anonymous {
                match self.drop_volume(name, true).await {
                    Ok(_) | Err(EngineError::VolumeInUse { .. }) => {}
                    Err(error) => return Err(error),
                }
                continue;
            }
            let volumes = Arc::clone(self);
            let released =
                skep_runtime::spawn_blocking(move || volumes.store.release(&name, || volumes.users(&name)));
            released.await??;
        }
        Ok(())
    }

    pub(crate) fn now_ns(&self) -> u64 {
        self.env.now().as_nanos()
    }

    pub(crate) fn get(&self, name: &str) -> Option<Volume> {
        self.store.get(name)
    }

    /// Which restore or move a volume's data came from, if any.
    pub(crate) fn origin(&self, name: &str) -> Option<Origin> {
        self.store.origin(name)
    }

    /// Fails if [`Self::set_aside`] would.
    pub(crate) fn check_aside(&self, name: &str, suffix: &str) -> Result<(), EngineError> {
        self.store.aside_name(name, suffix, &*self.users).map(drop)
    }

    /// Renames a volume and returns its new name; none if there is no such volume. Blocks.
    pub(crate) fn set_aside(&self, name: &str, suffix: &str) -> Result<Option<String>, EngineError> {
        let aside = self.store.set_aside(name, suffix, &*self.users)?;
        self.announce_aside(name, aside.as_deref());
        Ok(aside)
    }

    /// Gives a directory of the host a volume if it has files and none, so that it can be named once it is set aside. Blocks.
    pub(crate) fn adopt_directory(&self, name: &str, path: &str) -> Result<(), EngineError> {
        let has_files = std::fs::read_dir(path).is_ok_and(|mut entries| entries.next().is_some());
        if has_files && self.get(name).is_none() {
            let (options, created_ns) = (super::volume::bind_options(path), self.env.now().as_nanos());
            self.ensure(Volume { name: name.to_owned(), options, created_ns, ..Volume::default() }, false)?;
        }
        Ok(())
    }

    /// Makes a directory a volume, and sets the existing one aside. Blocks.
    pub(crate) fn install(&self, new: Replacement<'_>) -> Result<Origin, EngineError> {
        let (origin, is_new) = self.store.install(new, self.env.now().as_nanos(), &*self.users)?;
        if is_new {
            self.announce_aside(new.name, origin.aside.as_deref());
            self.announce("create", new.name);
        }
        Ok(origin)
    }

    /// An unused path beside the volumes. What is there is removed at the next start.
    pub(crate) fn staging_path(&self) -> PathBuf {
        self.root().join(format!("{STAGING}{:032x}", self.env.random().id()))
    }

    /// Removes a directory below that of the volumes, so that a crash leaves no part of it there. Blocks.
    pub(crate) fn discard(&self, directory: &Path) -> Result<(), EngineError> {
        let going = self.root().join(format!("{GOING}.{:032x}", self.env.random().id()));
        // On a full disk there may be no space for another name.
        let moved = std::fs::rename(directory, &going);
        delete(if moved.is_ok() { &going } else { directory })
    }

    fn announce_aside(&self, name: &str, aside: Option<&str>) {
        if let Some(aside) = aside {
            self.announce("destroy", name);
            self.announce("create", aside);
        }
    }

    pub(super) fn ensure(&self, wanted: Volume, use_now: bool) -> Result<Volume, EngineError> {
        let invalid = |error: skep_model::Invalid| EngineError::Invalid(error.reason);
        validate_volume_name("name", &wanted.name).map_err(invalid)?;
        validate_volume_options("options", &wanted.options).map_err(invalid)?;
        let (volume, made) = self.store.ensure(wanted, use_now)?;
        if made {
            self.announce("create", &volume.name);
        }
        Ok(volume)
    }

    async fn drop_volume(self: &Arc<Self>, name: String, if_anonymous: bool) -> Result<bool, EngineError> {
        let volumes = Arc::clone(self);
        let removed = skep_runtime::spawn_blocking(move || {
            let users = || volumes.users(&name);
            let removed = match if_anonymous {
                true => volumes.store.remove_anonymous(&name, users)?,
                false => volumes.store.remove(&name, users)?,
            };
            if removed {
                volumes.announce("destroy", &name);
            }
            Ok(removed)
        });
        removed.await?
    }

    fn announce(&self, action: &'static str, name: &str) {
        let attributes = BTreeMap::from([("driver".to_owned(), "local".to_owned())]);
        let at_ns = self.env.now().as_nanos();
        self.events.announce(EngineEvent { kind: "volume", action, id: name.to_owned(), attributes, at_ns });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One container, which uses the volume `used`.
    #[derive(Debug)]
    struct OneUser;

    impl VolumeUsers for OneUser {
        fn of_volume(&self, name: &str) -> Vec<String> {
            (name == "used").then(|| "c1".to_owned()).into_iter().collect()
        }

        fn holding_volume(&self, name: &str) -> Vec<String> {
            self.of_volume(name)
        }
    }

    #[tokio::test]
    async fn only_volumes_without_users_are_removed() {
        let home = tempfile::tempdir().unwrap();
        let place = (home.path().join("volumes"), Database::open(home.path().join("node")).unwrap());
        let events = EngineEvents::new();
        let mut heard = events.subscribe();
        let volumes = Arc::new(Volumes::open(&Env::real(), &events, place, Arc::new(OneUser)).await.unwrap());
        for name in ["used", "idle", "idle"] {
            volumes.create(name, Labels::new(), Labels::new()).await.unwrap();
        }
        assert!(matches!(volumes.remove("used", true).await, Err(EngineError::VolumeInUse { .. })));
        assert_eq!(volumes.prune(|_| true).await.unwrap().0, ["idle"]);
        assert_eq!(volumes.report().get().names, ["used"]);
        let actions: Vec<_> =
            std::iter::from_fn(|| heard.try_recv().ok()).map(|event| event.action).collect();
        assert_eq!(actions, ["create", "create", "destroy"]);
    }
}
