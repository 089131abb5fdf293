//! Carries out each step of an order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use skep_engine::{
    BackupCommand, EngineError, Images, Point, PointOptions, Progress, Sent, Source, Staging, VolumeData,
};
use skep_executor::{ShowProgress, VolumeWorker};
use skep_identity::LiveIdentity;
use skep_macros::boxed_async;
use skep_manager::Contacts;
use skep_model::{
    BackupPlace, BoundVolume, ClusterId, Generation, InboundVolumes, NodeId, OrderReport, SnapshotCost,
    Timestamp, VolumeDuties, VolumeGroupId, VolumeOrder, VolumeStep, limits,
};
use skep_runtime::{Env, Latest};
use skep_wire::v1::volume_transfer_server::VolumeTransferServer;
use tonic::service::Routes;

use crate::receiver::Receiver;

/// How often progress is reported. Managers write each report to the store.
const PROGRESS_PAUSE: Duration = Duration::from_secs(2);
/// Time between two looks at the disk during a download.
const ROOM_LOOK: Duration = Duration::from_millis(20);
/// The most passes over running volumes before a move stops their tasks.
const PASSES_MAX: usize = 5;
/// After a pass that sent less than this, another would gain nothing.
const LITTLE_BYTES: u64 = 8 << 20;

/// How a member reaches the others.
#[derive(Clone, Debug)]
pub struct Links {
    pub env: Env,
    pub cluster: ClusterId,
    pub identity: LiveIdentity,
    /// The managers' addresses.
    pub managers: Latest<Vec<String>>,
}

/// A member's worker for volumes.
#[derive(Debug)]
pub struct DataWorker {
    pub(crate) links: Links,
    pub(crate) data: VolumeData,
    pub(crate) images: Arc<Images>,
    pub(crate) hostname: String,
    pub(crate) inbound: Latest<Vec<InboundVolumes>>,
    /// See [`VolumeDuties::expendable`].
    pub(crate) expendable: Mutex<Vec<Generation>>,
    /// What was downloaded for each operation and volume, with the time of the backup.
    downloads: Mutex<Downloads>,
}

type Downloads = BTreeMap<(u64, String), (Staging, Timestamp)>;

impl Links {
    pub(crate) fn contacts(&self) -> Contacts {
        Contacts::new(self.identity.clone(), self.managers.get())
    }
}

#[boxed_async]
impl VolumeWorker for DataWorker {
    async fn carry_out(&self, order: &VolumeOrder, show: ShowProgress<'_>) -> OrderReport {
        if matches!(
            order.step,
            VolumeStep::Copy | VolumeStep::Backup | VolumeStep::Presend | VolumeStep::Send
        ) && let Err(error) = self.data.check_data(all_bound(order)).await
        {
            return OrderReport::ended(error.to_string());
        }
        let mut report = OrderReport::ended("");
        let done = match order.step {
            VolumeStep::Copy => self.copy(order, &mut report).await,
            VolumeStep::Backup => return Box::pin(self.back_up(order, show)).await,
            VolumeStep::Presend => self.presend(order, show).await,
            VolumeStep::Send => self.pass(order, Source::Stopped, show).await.map(drop),
            VolumeStep::Promote => self.promote(order).await,
            VolumeStep::Download | VolumeStep::Install => self.restore(order, show, &mut report).await,
            VolumeStep::SetAside => self.set_aside(order).await,
            VolumeStep::Stop => Ok(()),
        };
        OrderReport { error: done.err().unwrap_or_default(), ..report }
    }

    async fn keep(&self, duties: &VolumeDuties) {
        self.expendable.lock().clone_from(&duties.expendable);
        self.inbound.set(duties.inbound.clone());
        self.downloads().retain(|(operation, _), _| duties.operations.contains(operation));
        for task in &duties.adopted {
            if let Err(error) = self.data.adopt(task).await {
                tracing::warn!(task = %task.task, %error, "cannot give the data of a task to its slot");
            }
        }
        let saving = duties.orders.iter().filter(|order| order.is_extra || order.step == VolumeStep::Backup);
        let mirrors = duties
            .snapshots
            .iter()
            .map(ToString::to_string)
            .chain(saving.map(|order| second_mirror(order.group)));
        self.data.keep_mirrors(&BTreeSet::from_iter(mirrors)).await;
        self.data.keep_copies(duties).await;
    }
}

impl DataWorker {
    pub fn new(links: Links, data: VolumeData, images: Arc<Images>, hostname: String) -> Arc<Self> {
        Arc::new(Self {
            links,
            data,
            images,
            hostname,
            inbound: Latest::new(Vec::new()),
            expendable: Mutex::default(),
            downloads: Mutex::default(),
        })
    }

    /// What it serves on the port between nodes.
    pub fn routes(self: &Arc<Self>) -> Routes {
        Routes::new(VolumeTransferServer::new(Receiver(Arc::clone(self))))
    }

    /// Adds its cost to the report.
    pub(crate) async fn snapshot(
        &self,
        order: &VolumeOrder,
        report: &mut OrderReport,
    ) -> Result<Point, String> {
        let options = PointOptions {
            before: commands(order),
            before_timeout: limits::BEFORE_BACKUP_MAX,
            freeze_limit: order.freeze_limit.unwrap_or(limits::FREEZE_DEFAULT),
        };
        let mut key = order.group.to_string();
        if order.is_extra && self.data.is_mirror_busy(&key) {
            key = second_mirror(order.group);
        }
        let point = self.data.point_in_time(&key, &order.volumes, &options).await;
        report.cost = match &point {
            Ok(point) => Some(point.cost),
            Err(EngineError::FreezeLimit(_)) => Some(SnapshotCost {
                frozen_ms: options.freeze_limit.as_millis() as u64,
                ..SnapshotCost::default()
            }),
            Err(_) => None,
        };
        tracing::debug!(volumes = order.volumes.join(","), cost = ?report.cost, "snapshot ended");
        point.map_err(|error| error.to_string())
    }

    async fn copy(&self, order: &VolumeOrder, report: &mut OrderReport) -> Result<(), String> {
        let point = self.snapshot(order, report).await?;
        report.generations = point.lineages.values().map(|(id, lineage)| lineage.newest(*id)).collect();
        let any_done = Latest::new(false);
        let send = |to: &NodeId| self.send(order, *to, Source::Point(&point), Arc::default(), &any_done);
        let sent = futures::future::join_all(order.to.iter().map(send)).await;
        report.failures =
            order.to.iter().zip(sent).filter_map(|(to, sent)| Some((to.to_string(), sent.err()?))).collect();
        Ok(())
    }

    /// Sends running volumes until the passes stop getting shorter.
    async fn presend(&self, order: &VolumeOrder, show: ShowProgress<'_>) -> Result<(), String> {
        self.data.check_only_tasks(&order.volumes, false).map_err(|error| error.to_string())?;
        // A whole copy takes only snapshots, so that it stays whole. Without one, the last pass just has more to do.
        if order.data_at != Timestamp::NEVER
            && let Ok(point) = self.snapshot(order, &mut OrderReport::default()).await
        {
            self.pass(order, Source::Point(&point), show).await?;
        }
        let mut before = u64::MAX;
        for _ in 0..PASSES_MAX {
            let sent = self.pass(order, Source::Live, show).await?.sent_bytes;
            if sent < LITTLE_BYTES || sent > before / 4 * 3 {
                break;
            }
            before = sent;
        }
        Ok(())
    }

    /// Sends the volumes to the destination of a move, once.
    async fn pass(
        &self,
        order: &VolumeOrder,
        source: Source<'_>,
        show: ShowProgress<'_>,
    ) -> Result<Sent, String> {
        let (to, progress) =
            (*order.to.first().ok_or("the order names no node")?, Arc::<Progress>::default());
        let counts = || show(progress.done_bytes.load(Relaxed), progress.total_bytes.load(Relaxed));
        let alone = Latest::new(false);
        watched(&self.links.env, counts, self.send(order, to, source, Arc::clone(&progress), &alone)).await
    }

    /// Checks that this node has the paths which the tasks of some volumes need.
    pub(crate) async fn check_paths(&self, paths: &[String]) -> Result<(), String> {
        match self.data.missing_source(paths.to_vec()).await {
            Some(path) => Err(format!(
                "the tasks mount {path}, which does not exist on {}: create it there",
                self.hostname
            )),
            None => Ok(()),
        }
    }

    async fn promote(&self, order: &VolumeOrder) -> Result<(), String> {
        let (key, operation) = (order.group.to_string(), order.operation.to_string());
        // Once the copy is used up, there is no way back.
        let has_begun = order.volumes.iter().any(|volume| self.data.installed(volume, &operation));
        if !has_begun {
            self.check_paths(&order.paths).await?;
        }
        let label = order.needs_final_copy().then_some(operation.as_str());
        let promoted = self.data.promote(&key, &all_bound(order), label, &operation, &order.suffix).await;
        promoted.map(drop).map_err(|error| error.to_string())
    }

    async fn set_aside(&self, order: &VolumeOrder) -> Result<(), String> {
        for volume in &all_bound(order) {
            self.data.set_aside(volume, &order.suffix).await.map_err(|error| error.to_string())?;
        }
        Ok(())
    }

    /// Downloads what is not there, which for `Install` is only what a restart has lost.
    async fn restore(
        &self,
        order: &VolumeOrder,
        show: ShowProgress<'_>,
        report: &mut OrderReport,
    ) -> Result<(), String> {
        let operation = order.operation.to_string();
        let open = || order.backups.iter().filter(|place| !self.data.installed(&place.volume, &operation));
        let key = |place: &BackupPlace| (order.operation, place.volume.clone());
        let names: Vec<String> = open().map(|place| place.volume.clone()).collect();
        self.data.check_only_tasks(&names, true).map_err(|error| error.to_string())?;
        let is_missing = |place: &BackupPlace| {
            names.contains(&place.volume) && !self.downloads().contains_key(&key(place))
        };
        for place in order.backups.iter().filter(|place| is_missing(place)) {
            let volume = bound(order, &place.volume);
            if let Some(source) = place.source_volume() {
                let staging =
                    self.data.staging_from(source, &volume).await.map_err(|error| error.to_string())?;
                self.downloads().insert(key(place), (staging, Timestamp::NEVER));
            } else if place.lost.is_known()
                && let Some(files) = self.data.surviving_files(&volume, place.lost).await
            {
                return Err(format!(
                    "{} has files in {files}, which may be newer than the backup",
                    self.hostname
                ));
            }
        }
        let mut saved = order.clone();
        saved.backups.retain(|place| place.source_volume().is_none());
        let chosen =
            if saved.backups.iter().any(is_missing) { self.choose(&saved).await? } else { Vec::new() };
        for (place, snapshot) in saved.backups.iter().zip(chosen).filter(|(place, _)| is_missing(place)) {
            let mut staging =
                self.data.staging(&bound(order, &place.volume)).await.map_err(|error| error.to_string())?;
            staging.backup.clone_from(&snapshot.id);
            let damage = tokio::select! {
                biased;
                read = self.download(order, place, snapshot.id, staging.path().to_owned(), show) => read?,
                () = self.until_full(&staging) => return Err(format!(
                    "the disk of {} has no room for the backup: make room, or choose another node with --node. See \
                     \"Restore a volume\" in docs/backups.md",
                    self.hostname
                )),
            };
            if let Some(damage) = damage {
                report.failures.insert(place.repository.clone(), damage.to_string());
                return Err(format!("volume {}: {damage}", place.volume));
            }
            let time = Timestamp::from_nanos(snapshot.time.as_nanosecond().try_into().unwrap_or_default());
            self.downloads().insert(key(place), (staging, time));
        }
        let times = order.backups.iter().filter_map(|place| Some(self.downloads().get(&key(place))?.1));
        report.data_at = times.max().unwrap_or_default();
        for place in open().filter(|_| order.step == VolumeStep::Install) {
            let (staging, _) = self.downloads().remove(&key(place)).ok_or("the restore was cancelled")?;
            let installed =
                self.data.install(staging, &bound(order, &place.volume), &operation, &order.suffix).await;
            installed.map_err(|error| error.to_string())?;
        }
        Ok(())
    }

    /// The size of a backup says little about the room that it needs, because its files may be sparse.
    async fn until_full(&self, staging: &Staging) {
        while staging.check_room().is_ok() {
            self.links.env.sleep(ROOM_LOOK).await;
            self.data.make_room().await;
        }
    }

    fn downloads(&self) -> MutexGuard<'_, Downloads> {
        self.downloads.lock()
    }
}

/// The key of the mirror that copies use while a backup reads the group's own. It is removed after that backup.
fn second_mirror(group: VolumeGroupId) -> String {
    format!("{group}-second")
}

/// What an order says about the data of a volume.
pub(crate) fn bound(order: &VolumeOrder, name: &str) -> BoundVolume {
    let known = order.data.iter().find(|volume| volume.name == name).cloned();
    known.unwrap_or_else(|| BoundVolume { name: name.to_owned(), ..BoundVolume::default() })
}

pub(crate) fn all_bound(order: &VolumeOrder) -> Vec<BoundVolume> {
    order.volumes.iter().map(|name| bound(order, name)).collect()
}

/// The commands before an order's snapshot. The order's own belongs to its first volume.
fn commands(order: &VolumeOrder) -> Vec<BackupCommand> {
    let first = order.backups.first().map(|place| command_of(place, &order.before));
    let others = order.backups.iter().map(|place| command_of(place, &place.before));
    first.into_iter().chain(others).filter(|command| !command.words.is_empty()).collect()
}

pub(crate) fn command_of(place: &BackupPlace, words: &[String]) -> BackupCommand {
    BackupCommand { words: words.to_vec(), volume: place.volume.clone(), runs_in: place.runs_in.clone() }
}

/// Awaits the work, and calls `show` now and then meanwhile.
pub(crate) async fn watched<T>(env: &Env, show: impl Fn(), work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    loop {
        match env.timeout(PROGRESS_PAUSE, &mut work).await {
            Ok(done) => return done,
            Err(_) => show(),
        }
    }
}
