//! Writes the backup of a volume, and reads one.

use std::path::PathBuf;
use std::sync::atomic::Ordering::Relaxed;

use skep_backup::{About, Error, Progress, Repository, Retention, Watched};
use skep_executor::ShowProgress;
use skep_model::{BackupPlace, Timestamp, VolumeOrder};

use crate::repository::Access;
use crate::worker::{DataWorker, watched};

impl DataWorker {
    /// Saves a directory as the volume. After a success, returns why old backups could not be removed, if so.
    pub(crate) async fn save(
        &self,
        order: &VolumeOrder,
        place: &BackupPlace,
        source: PathBuf,
        show: ShowProgress<'_>,
    ) -> Result<Option<String>, String> {
        let (access, keep) = (Access::new(&self.links, order, place), place.keep.map(retention));
        // The leader's time, so that the volumes of one snapshot have the same, whatever the node's clock says.
        let about = About {
            time: instant(order.since),
            hostname: self.hostname.clone(),
            name: place.volume.clone(),
            tags: Vec::new(),
        };
        self.blocking(show, move |progress| {
            let (storage, key) = access.open()?;
            let repository = Repository::open_or_create(storage, &key)?;
            repository.backup(&source, &about, progress)?;
            Ok(keep
                .and_then(|keep| pruned(&repository, &keep, progress).err())
                .map(|error| error.to_string()))
        })
        .await
    }

    /// Reads the order's backup of a volume into an empty directory. Returns the time of that backup.
    pub(crate) async fn download(
        &self,
        order: &VolumeOrder,
        place: &BackupPlace,
        into: PathBuf,
        show: ShowProgress<'_>,
    ) -> Result<Timestamp, String> {
        let access = Access::new(&self.links, order, place);
        let limit =
            if order.data_at == Timestamp::NEVER { jiff::Timestamp::MAX } else { instant(order.data_at) };
        let read = self.blocking(show, move |progress| {
            let (storage, key) = access.open()?;
            let repository = Repository::open(storage, &key)?;
            let found = repository.snapshots()?.into_iter().rfind(|snapshot| snapshot.time <= limit);
            let snapshot = found.ok_or_else(|| Error::NoSnapshot("that old".into()))?;
            repository.restore(&snapshot.id, &into, progress)?;
            Ok(Timestamp::from_nanos(snapshot.time.as_nanosecond().try_into().unwrap_or_default()))
        });
        read.await.map_err(|error| format!("volume {}: {error}", place.volume))
    }

    async fn blocking<T: Send + 'static>(
        &self,
        show: ShowProgress<'_>,
        work: impl FnOnce(&Progress) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, String> {
        let (env, hold) = (&self.links.env, Watched::default());
        let (own, seen) = (hold.progress(), hold.progress());
        let counts = || show(seen.done_bytes.load(Relaxed), seen.total_bytes.load(Relaxed));
        let done = watched(env, counts, env.spawn_waiting("backup", move || work(&own))).await;
        done.map_err(|lost| lost.to_string())?.map_err(|error| error.to_string())
    }
}

/// Removes what the retention does not keep. Somebody who reads the backups only puts that off until the next one.
pub(crate) fn pruned(repository: &Repository, keep: &Retention, progress: &Progress) -> Result<(), Error> {
    match repository.apply_retention(keep, progress) {
        Ok(_) | Err(Error::Locked(_)) => Ok(()),
        Err(error) => Err(error),
    }
}

pub(crate) fn retention(keep: skep_model::Retention) -> Retention {
    let skep_model::Retention { last, hourly, daily, weekly, monthly, yearly } = keep;
    Retention { last, hourly, daily, weekly, monthly, yearly }
}

pub(crate) fn instant(time: Timestamp) -> jiff::Timestamp {
    jiff::Timestamp::from_nanosecond(time.as_nanos().into()).unwrap_or_default()
}
