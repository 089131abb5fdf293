//! Restores data beside a volume, and then puts it in the volume's place.

use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use super::VolumeData;
use super::data::Result;
use crate::error::EngineError;
use crate::volumes::Replacement;

/// An empty directory that can become a volume. Unless it does, it is removed when dropped, or at the next start.
#[derive(Debug)]
pub struct Staging {
    directory: PathBuf,
    data: PathBuf,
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
            if let Err(error) = skep_trees::remove(&directory) {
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
    /// A directory to restore a volume's data into.
    ///
    /// # Errors
    /// When the volume has driver options, or the disk fails.
    pub async fn staging(&self, volume: &str) -> Result<Staging> {
        self.check_target(volume)?;
        self.blocking(|data, _| {
            let directory = data.volumes.staging_path();
            let staging = Staging { data: directory.join("_data"), directory };
            let created = DirBuilder::new()
                .mode(0o700)
                .create(&staging.directory)
                .and_then(|()| fs::create_dir(&staging.data));
            created.map_err(EngineError::file(format!("create {}", staging.data.display())))?;
            Ok(staging)
        })
        .await
    }

    /// Makes restored data the volume. An existing one is set aside first, and its new name is returned; the new
    /// volume gets its labels. Repeating an order changes nothing.
    ///
    /// # Errors
    /// As for [`Self::set_aside`].
    pub async fn install(
        &self,
        staging: Staging,
        volume: &str,
        order: &str,
        aside_suffix: &str,
    ) -> Result<Option<String>> {
        self.check_target(volume)?;
        let sync = move |_: &Self, _: &_| {
            let synced = File::open(staging.path()).and_then(|data| Ok(rustix::fs::syncfs(data)?));
            synced.map_err(EngineError::file("sync the restored data")).map(|()| staging)
        };
        let staging = self.blocking(sync).await?;
        let (name, order, aside_suffix) = (volume.to_owned(), order.to_owned(), aside_suffix.to_owned());
        let closed = self.volumes.gates.close(std::slice::from_ref(&name)).await;
        self.blocking(move |data, _| {
            let (staging, _closed) = (staging, closed);
            let (directory, aside_suffix) = (&staging.directory, &aside_suffix);
            let new =
                Replacement { directory, name: &name, labels: None, order: &order, label: "", aside_suffix };
            Ok(data.volumes.install(new)?.aside)
        })
        .await
    }

    /// Whether a volume's data was put there by this order of [`Self::install`] or [`Self::promote`].
    pub fn installed(&self, volume: &str, order: &str) -> bool {
        self.volumes.origin(volume).is_some_and(|origin| origin.order == order)
    }

    /// Makes a volume an unused one named `<volume><suffix>`, whose only label is [`crate::KEPT_FROM`]. If that name is
    /// taken, a number is added. Returns the new name; none if there is no such volume.
    ///
    /// # Errors
    /// When the volume has driver options, or a container uses it. Those of ended tasks do not count.
    pub async fn set_aside(&self, volume: &str, suffix: &str) -> Result<Option<String>> {
        let (name, suffix) = (volume.to_owned(), suffix.to_owned());
        let closed = self.volumes.gates.close(std::slice::from_ref(&name)).await;
        self.blocking(move |data, _| {
            let _closed = closed;
            data.volumes.set_aside(&name, &suffix)
        })
        .await
    }
}
