//! Writes the backup of a volume, and reads one.

use std::path::PathBuf;
use std::sync::atomic::Ordering::Relaxed;

use skep_backup::{CancelGuard, Error, Progress, Repository, Snapshot, SnapshotMetadata, Upload};
use skep_engine::Lineages;
use skep_executor::ShowProgress;
use skep_model::{BackupPlace, DataId, Generation, OrderReport, Timestamp, VolumeOrder};
use skep_runtime::with_low_priority;
use tokio::runtime::Handle;

use crate::expiry::{Ancestry, commit_and_expire, retention};
use crate::repository::RepositoryAccess;
use crate::worker::{DataWorker, all_bound, watched};

/// The data of a volume in its repository, or why it is not there.
pub(crate) type Uploaded = Result<PendingBackup, String>;

/// An upload between two blocking calls. To drop it removes its lock from the target, which must not block the runtime.
pub(crate) struct PendingBackup {
    repository: Repository,
    /// None once it is being committed.
    upload: Option<Upload>,
    ancestry: Ancestry,
}

impl PendingBackup {
    pub(crate) fn is_empty(&self) -> bool {
        self.upload.as_ref().is_none_or(|upload| upload.size_bytes() == 0)
    }
}

impl Drop for PendingBackup {
    fn drop(&mut self) {
        // Outside the runtime, it may block.
        if let Ok(runtime) = Handle::try_current()
            && let Some(upload) = self.upload.take()
        {
            drop(runtime.spawn_blocking(move || drop(upload)));
        }
    }
}

impl DataWorker {
    /// Makes the backups of an order. Dumps do not depend on the snapshot, nor on each other.
    pub(crate) async fn back_up(&self, order: &VolumeOrder, show: ShowProgress<'_>) -> OrderReport {
        let mut report = OrderReport::ended("");
        let (dumps, backups): (Vec<_>, Vec<_>) =
            order.backups.iter().cloned().partition(BackupPlace::is_dump);
        let of_files = VolumeOrder { backups, ..order.clone() };
        if !of_files.backups.is_empty()
            && let Err(error) = self.back_up_files(&of_files, show, &mut report).await
        {
            report.failures.extend(of_files.backups.into_iter().map(|place| (place.volume, error.clone())));
        }
        for place in &dumps {
            let uploaded = self.upload_dump(order, place, show).await;
            self.finish(place, uploaded, show, &mut report).await;
        }
        report
    }

    /// Saves the volumes of an order as they were at one point in time.
    async fn back_up_files(
        &self,
        order: &VolumeOrder,
        show: ShowProgress<'_>,
        report: &mut OrderReport,
    ) -> Result<(), String> {
        if let Some(uploads) = self.upload_in_place(order, show).await {
            for (place, uploaded) in order.backups.iter().zip(uploads) {
                self.finish(place, uploaded, show, report).await;
            }
            return Ok(());
        }
        // A volume may have been replaced during that upload. Other data must not join this history and push out its backups.
        self.data.check_data(all_bound(order)).await.map_err(|error| error.to_string())?;
        let point = self.snapshot(order, report).await?;
        for place in &order.backups {
            let uploaded =
                self.upload(order, place, &point.lineages, show, directory(point.path(&place.volume))).await;
            self.finish(place, uploaded, show, report).await;
        }
        Ok(())
    }

    /// One upload for each backup of the order. None if a container runs on the volumes, or any of them has changed meanwhile.
    async fn upload_in_place(&self, order: &VolumeOrder, show: ShowProgress<'_>) -> Option<Vec<Uploaded>> {
        let stopped = self.data.stopped(&order.volumes).await?;
        let lineages = self.data.next_generations(order.volumes.clone()).await.ok()?;
        let mut uploads = Vec::new();
        for place in &order.backups {
            uploads.push(
                self.upload(order, place, &lineages, show, directory(stopped.path(&place.volume)?)).await,
            );
        }
        if self.data.are_unchanged(stopped).await {
            return Some(uploads);
        }
        tracing::info!(
            volumes = order.volumes.join(","),
            "volumes changed during their backup; taking a snapshot"
        );
        None
    }

    /// Opens the volume's repository, and lets `send` upload to it.
    pub(crate) async fn upload(
        &self,
        order: &VolumeOrder,
        place: &BackupPlace,
        lineages: &Lineages,
        show: ShowProgress<'_>,
        send: impl Fn(&Repository, &SnapshotMetadata, &Progress) -> Result<Upload, Error> + Send + 'static,
    ) -> Uploaded {
        let (id, lineage) = lineages.get(&place.volume).cloned().unwrap_or_default();
        let access = RepositoryAccess::new(&self.links, order, place);
        // The leader's time, so that the volumes of one snapshot have the same, whatever the node's clock says.
        let about = SnapshotMetadata {
            time: instant(order.since),
            hostname: self.hostname.clone(),
            name: place.volume.clone(),
            tags: tags(order, place, lineage.newest(id)),
        };
        let ancestry = Ancestry { lineage, restored_from: self.data.installed_from(&place.volume) };
        self.blocking(show, move |progress| {
            let (storage, key) = access.open()?;
            let repository = Repository::open_or_create(storage, &key)?;
            let upload =
                with_low_priority(|| progress.once_unlocked(|| send(&repository, &about, progress)))?;
            Ok(PendingBackup { repository, upload: Some(upload), ancestry })
        })
        .await
    }

    /// Commits an upload, and adds any failure to the report.
    async fn finish(
        &self,
        place: &BackupPlace,
        uploaded: Uploaded,
        show: ShowProgress<'_>,
        report: &mut OrderReport,
    ) {
        match self.commit(place, uploaded, show).await {
            Ok((saved, unpruned)) => {
                report.failures.extend(unpruned.map(|error| (place.repository.clone(), error)));
                report.empty.extend((saved.files == Some(0)).then(|| place.volume.clone()));
            }
            Err(error) => drop(report.failures.insert(place.volume.clone(), error)),
        }
    }

    /// Makes an upload a backup. Returns that, and why old backups were not removed, if so.
    async fn commit(
        &self,
        place: &BackupPlace,
        uploaded: Uploaded,
        show: ShowProgress<'_>,
    ) -> Result<(Snapshot, Option<String>), String> {
        let mut pending = uploaded?;
        let keep = place.keep.filter(|keep| *keep != skep_model::Retention::ALL);
        self.blocking(show, move |progress| {
            let upload = pending.upload.take().ok_or(Error::Cancelled)?;
            commit_and_expire(&pending.repository, upload, &pending.ancestry, keep.map(retention), progress)
        })
        .await
    }

    /// The backup to read for each volume of the order.
    pub(crate) async fn choose(&self, order: &VolumeOrder) -> Result<Vec<Snapshot>, String> {
        let limit =
            if order.data_at == Timestamp::NEVER { jiff::Timestamp::MAX } else { instant(order.data_at) };
        let mut all = Vec::new();
        for place in &order.backups {
            let (access, wanted) = (RepositoryAccess::new(&self.links, order, place), place.clone());
            let listed = self.blocking(&|_, _| {}, move |_| {
                let (storage, key) = access.open()?;
                let mut snapshots = Repository::open(storage, &key)?.snapshots()?;
                snapshots.retain(|snapshot| snapshot.time <= limit && !snapshot.is_dump());
                Some(ranked(&wanted, snapshots))
                    .filter(|found| !found.is_empty())
                    .ok_or_else(|| Error::NoSnapshot("that old".into()))
            });
            all.push(listed.await.map_err(|error| format!("volume {}: {error}", place.volume))?);
        }
        Ok(fitting(all))
    }

    /// Reads a backup of a volume into an empty directory. Returns the damage that has prevented that, if any.
    pub(crate) async fn download(
        &self,
        order: &VolumeOrder,
        place: &BackupPlace,
        snapshot: String,
        into: PathBuf,
        show: ShowProgress<'_>,
    ) -> Result<Option<Error>, String> {
        let (access, path) = (RepositoryAccess::new(&self.links, order, place), place.path.clone());
        let read = self.blocking(show, move |progress| {
            let (storage, key) = access.open()?;
            let repository = Repository::open(storage, &key)?;
            match repository.restore_path(&snapshot, &path, &into, progress) {
                Ok(()) => Ok(None),
                Err(error) if error.is_damage() => Ok(Some(error)),
                Err(error) => Err(error),
            }
        });
        read.await.map_err(|error| format!("volume {}: {error}", place.volume))
    }

    async fn blocking<T: Send + 'static>(
        &self,
        show: ShowProgress<'_>,
        work: impl FnOnce(&Progress) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, String> {
        let (env, hold) = (&self.links.env, CancelGuard::default());
        let (own, seen) = (hold.progress(), hold.progress());
        let counts = || show(seen.done_bytes.load(Relaxed), seen.total_bytes.load(Relaxed));
        let done = watched(env, counts, env.spawn_waiting("backup", move || work(&own))).await;
        done.map_err(|lost| lost.to_string())?.map_err(|error| error.to_string())
    }
}

fn directory(source: PathBuf) -> impl Fn(&Repository, &SnapshotMetadata, &Progress) -> Result<Upload, Error> {
    move |repository, about, progress| repository.upload(&source, about, progress)
}

fn tags(order: &VolumeOrder, place: &BackupPlace, generation: Generation) -> Vec<String> {
    let data = order.data.iter().find(|own| own.name == place.volume && own.id.is_known());
    let all = [
        place.keep.is_none().then(|| Snapshot::MANUAL.to_owned()),
        place.is_first.then(|| Snapshot::FIRST.to_owned()),
        data.map(|own| format!("{}{}", Snapshot::DATA, own.id)),
        generation.is_known().then(|| format!("{}{}", Snapshot::GENERATION, generation.to_text())),
    ];
    all.into_iter().flatten().collect()
}

/// Whose data a snapshot holds, and of which time.
pub(crate) fn origin(snapshot: &Snapshot) -> (DataId, Timestamp) {
    let data = snapshot.tag(Snapshot::DATA).and_then(|id| id.parse().ok()).unwrap_or(DataId::UNKNOWN);
    (data, Timestamp::from_nanos(snapshot.time.as_nanosecond().try_into().unwrap_or_default()))
}

/// Those that a restore may use, the best last.
fn ranked(place: &BackupPlace, mut snapshots: Vec<Snapshot>) -> Vec<Snapshot> {
    let rank = |snapshot: &Snapshot| {
        let (data, time) = origin(snapshot);
        place.rank(data, time)
    };
    snapshots.retain(|snapshot| rank(snapshot).is_some());
    snapshots.sort_by_key(rank);
    snapshots
}

pub(crate) fn instant(time: Timestamp) -> jiff::Timestamp {
    jiff::Timestamp::from_nanosecond(time.as_nanos().into()).unwrap_or_default()
}

/// The last backup of each volume. If that of one has failed, the others go back to the snapshot that they share with it.
fn fitting(all: Vec<Vec<Snapshot>>) -> Vec<Snapshot> {
    let oldest = all.iter().filter_map(|own| Some(own.last()?.time)).min();
    let shared =
        oldest.filter(|time| all.iter().all(|own| own.iter().any(|snapshot| snapshot.time == *time)));
    let is_it = |snapshot: &Snapshot| shared.is_none_or(|time| snapshot.time == time);
    all.into_iter().filter_map(|own| own.into_iter().rfind(is_it)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn volumes_go_back_to_one_snapshot_if_they_have_one() {
        let chosen = |all: [&[i64]; 2]| {
            let snapshot = |second: &i64| {
                let (id, hostname, tags, size_bytes, files) = Default::default();
                Snapshot {
                    id,
                    time: jiff::Timestamp::from_second(*second).unwrap(),
                    hostname,
                    tags,
                    size_bytes,
                    files,
                }
            };
            let all = all.map(|seconds| seconds.iter().map(snapshot).collect());
            fitting(all.into()).iter().map(|snapshot| snapshot.time.as_second()).collect::<Vec<_>>()
        };
        assert_eq!(
            [chosen([&[1, 2], &[1, 2]]), chosen([&[1, 2], &[1]]), chosen([&[1, 3], &[2]])],
            [[2, 2], [1, 1], [3, 2]]
        );
    }

    #[test]
    fn a_restore_passes_over_the_backups_of_other_data() {
        use skep_model::{BoundVolume, NodeId, VolumeGroupId, VolumeStep};
        let place = BackupPlace { history: 7, until: Timestamp::from_nanos(3), ..BackupPlace::default() };
        let saved = |(history, nanos): (u64, u64)| {
            let data = vec![BoundVolume { id: DataId { history, branch: 0 }, ..BoundVolume::default() }];
            let order = VolumeOrder::new(1, VolumeGroupId::new(1), VolumeStep::Backup, NodeId::new(1));
            let (id, hostname, size_bytes, files) = Default::default();
            let tags = tags(&VolumeOrder { data, ..order }, &place, Generation::default());
            Snapshot { id, time: instant(Timestamp::from_nanos(nanos)), hostname, tags, size_bytes, files }
        };
        let all = [(0, 1), (8, 2), (7, 3), (8, 3), (7, 4)].map(saved);
        assert_eq!(ranked(&place, all.into()), [(0, 1), (8, 3), (7, 3)].map(saved));
    }
}
