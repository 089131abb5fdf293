//! Restores data beside a volume, and then puts it in the volume's place.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use skep_model::{BoundVolume, DataId};

use super::VolumeData;
use super::data::{Result, are_unrelated};
use crate::containers::model::state::Phase;
use crate::error::EngineError;
use crate::volumes::{Replacement, Swap, discard_staging};

/// An empty directory that can become a volume. Unless it does, it is removed when dropped, or at the next start.
#[derive(Debug)]
pub struct Staging {
    directory: PathBuf,
    data: PathBuf,
    /// The id of the backup that it holds.
    pub backup: String,
}

impl Staging {
    /// The future root of the volume.
    pub fn path(&self) -> &Path {
        &self.data
    }

    /// Checks that the disk still has room for the tasks that run meanwhile.
    ///
    /// # Errors
    /// When it is nearly full.
    pub fn check_room(&self) -> Result<()> {
        Ok(skep_snapshot::check_reserve(&self.data)?)
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        let directory = std::mem::take(&mut self.directory);
        let remove = move || {
            if let Err(error) = discard_staging(&directory) {
                tracing::warn!(%error, "cannot remove the data of a failed restore; the next start tries again");
            }
        };
        match tokio::runtime::Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn_blocking(remove)),
            Err(_) => remove(),
        }
    }
}

impl VolumeData {
    /// A directory to restore a volume's data into. If the volume is or will be bound to a directory, it is beside that.
    ///
    /// # Errors
    /// When the volume has other driver options, its directory cannot be replaced, or the disk fails.
    pub async fn staging(&self, volume: &BoundVolume) -> Result<Staging> {
        let old = self.target(&volume.name)?;
        old.check_savable()?;
        let device = Some(volume.directory.as_str()).filter(|path| !path.is_empty());
        let device = device.or(old.directory()).map(str::to_owned);
        self.make_room().await;
        self.blocking(move |data, _| {
            let directory = data.volumes.staging_path();
            let mut staging = Staging { data: directory.join("_data"), directory, backup: String::new() };
            let created = DirBuilder::new()
                .mode(0o700)
                .create(&staging.directory)
                .and_then(|()| fs::create_dir(&staging.data));
            created.map_err(EngineError::file(format!("create {}", staging.data.display())))?;
            if let Some(device) = device {
                staging.data = Swap::stage(&staging.directory, &device)?;
            }
            Ok(staging)
        })
        .await
    }

    /// Like [`Self::staging`], but filled with the files of the volume `source`.
    ///
    /// # Errors
    /// Also when the source is missing, or a running container uses it.
    pub async fn staging_from(&self, source: &str, volume: &BoundVolume) -> Result<Staging> {
        let sources = [self.source(source)?.name];
        let closed = self.volumes.gates.close(&sources).await;
        if let Some(user) = self.users(&sources).iter().find(|user| user.state.get().phase == Phase::Running)
        {
            let name = &user.info.name;
            return Err(EngineError::State(format!("container {name} uses volume {source}: stop it first")));
        }
        let staging = self.staging(volume).await?;
        self.blocking(move |data, stop| {
            let ([source], _closed) = (sources, closed);
            Swap::copy(&data.root_of(&source)?, staging.path(), stop).map(|()| staging)
        })
        .await
    }

    /// The place where this node has files that may be the data which a backup is to replace, because it counts as `lost`.
    pub async fn surviving_files(&self, volume: &BoundVolume, lost: DataId) -> Option<String> {
        if volume.directory.is_empty() {
            let own = self.volumes.get(&volume.name).filter(|own| own.id.is_or_supersedes(lost));
            return own.map(|own| format!("volume {}", own.name));
        }
        let directory = volume.directory.clone();
        let look = move |_: &Self, _: &_| {
            let has_files = fs::read_dir(&directory).is_ok_and(|mut entries| entries.next().is_some());
            Ok(has_files.then_some(directory))
        };
        self.blocking(look).await.ok().flatten()
    }

    /// Makes restored data the volume. An existing one is set aside first, and its new name is returned; the new
    /// volume gets its labels, and the given id. Repeating an order changes nothing.
    ///
    /// # Errors
    /// As for [`Self::set_aside`].
    pub async fn install(
        &self,
        staging: Staging,
        volume: &BoundVolume,
        order: &str,
        aside_suffix: &str,
    ) -> Result<Option<String>> {
        self.target(&volume.name)?.check_savable()?;
        let id = volume.id;
        let sync = move |_: &Self, _: &_| {
            let synced = skep_files::sync_file_system(staging.path());
            synced.map_err(EngineError::file("sync the restored data")).map(|()| staging)
        };
        let staging = self.blocking(sync).await?;
        let (name, order, aside_suffix) = (volume.name.clone(), order.to_owned(), aside_suffix.to_owned());
        let closed = self.volumes.gates.close(std::slice::from_ref(&name)).await;
        let of_host = volume.directory.clone();
        self.blocking(move |data, _| {
            let (staging, _closed) = (staging, closed);
            data.volumes.adopt_directory(&name, &of_host)?;
            let (directory, aside_suffix) = (&staging.directory, &aside_suffix);
            let new = Replacement {
                directory,
                name: &name,
                id,
                labels: None,
                order: &order,
                label: &staging.backup,
                aside_suffix,
            };
            Ok(data.volumes.install(new)?.aside)
        })
        .await
    }

    /// Whether a volume's data was put there by this order of [`Self::install`] or [`Self::promote`].
    pub fn installed(&self, volume: &str, order: &str) -> bool {
        self.volumes.origin(volume).is_some_and(|origin| origin.order == order)
    }

    /// The id of the backup, or the label of the copy, that a volume's data came from.
    pub fn installed_from(&self, volume: &str) -> Option<String> {
        self.volumes.origin(volume).map(|origin| origin.label)
    }

    /// Makes a volume an unused one named `<volume><suffix>`, whose only label is [`crate::KEPT_FROM`]. If that name is
    /// taken, a number is added. Returns the new name; none if there is no such volume, or it has another history.
    /// A directory that it is bound to stays where it is.
    ///
    /// # Errors
    /// When the volume has other driver options, or a container uses it. Those of ended tasks do not count.
    pub async fn set_aside(&self, volume: &BoundVolume, suffix: &str) -> Result<Option<String>> {
        let id = volume.id;
        let (name, suffix) = (volume.name.clone(), suffix.to_owned());
        let closed = self.volumes.gates.close(std::slice::from_ref(&name)).await;
        self.blocking(move |data, _| {
            let _closed = closed;
            if data.volumes.get(&name).is_some_and(|own| are_unrelated(own.id, id)) {
                return Ok(None);
            }
            data.volumes.set_aside(&name, &suffix)
        })
        .await
    }
}
