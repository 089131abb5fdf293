//! The volumes of fake machines: their data, its copies and its backups.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use skep_macros::boxed_async;
use skep_model::{
    DataId, Generation, NodeId, OrderReport, TaskId, Timestamp, VolumeDuties, VolumeOrder, VolumeStep,
};
use skep_runtime::Env;

use crate::fake::FakeExecutor;
use crate::fake_disk::{Disk, FakeCopy};
use crate::{ShowProgress, VolumeWorker};

/// The content of a volume: how much each task has written to it.
pub type FakeData = BTreeMap<TaskId, u64>;
/// Returns another machine, if it can be reached.
pub type FakeLinks = Arc<dyn Fn(NodeId) -> Option<FakeExecutor> + Send + Sync>;

/// How long each order takes.
const WORK: Duration = Duration::from_millis(300);

/// A machine's disk at one moment, as a provider's snapshot has it.
#[derive(Clone, Debug)]
pub struct FakeDiskImage(Disk);

impl FakeExecutor {
    pub fn disk_image(&self) -> FakeDiskImage {
        FakeDiskImage(self.with_disk(|disk| disk.clone()))
    }

    /// The machine must be off.
    pub fn roll_back(&self, image: FakeDiskImage) {
        self.with_disk(|disk| disk.roll_back(image.0));
    }

    /// Notes that its daemon starts, which begins a new run of generations.
    pub fn note_start(&self) {
        self.with_disk(Disk::note_start);
    }

    /// The data in its copies of other machines' volumes.
    pub fn copies(&self) -> Vec<FakeData> {
        self.with_disk(|disk| {
            disk.copies.values().flat_map(|copy| copy.volumes.values()).map(|it| it.1.clone()).collect()
        })
    }
}

/// One volume as a copy or backup shows it.
#[derive(Clone, Debug)]
pub struct FakeSnapshot {
    pub volume: String,
    /// Empty for a copy.
    pub repository: String,
    pub id: DataId,
    pub time: Timestamp,
    pub data: FakeData,
    generation: Generation,
    /// Whether it is manual, or was set aside.
    is_spared: bool,
    /// Whether the retention has removed it.
    pub is_expired: bool,
}

/// All snapshots that any machine has taken, in their order. Of a retention, only a plain number has an effect.
#[derive(Clone, Debug, Default)]
pub struct FakeArchive(Arc<Mutex<Vec<FakeSnapshot>>>);

impl FakeArchive {
    pub fn snapshots(&self) -> MutexGuard<'_, Vec<FakeSnapshot>> {
        self.0.lock()
    }

    fn add(&self, order: &VolumeOrder, taken: &FakeCopy) {
        let mut all = self.snapshots();
        for (volume, (id, data)) in &taken.volumes {
            let lineage = taken.lineages.get(id).cloned().unwrap_or_default();
            let place = order.backups.iter().find(|place| place.volume == *volume);
            let repository = place.map(|place| place.repository.clone()).unwrap_or_default();
            let keep = place.and_then(|place| place.keep);
            all.push(FakeSnapshot {
                volume: volume.clone(),
                repository: repository.clone(),
                id: *id,
                time: order.since,
                data: data.clone(),
                generation: lineage.newest(*id),
                is_spared: keep.is_none(),
                is_expired: false,
            });
            let Some(count) = keep.and_then(|keep| keep.to_string().parse().ok()) else { continue };
            let own =
                all.iter_mut().filter(|old| old.repository == repository && old.id.history == id.history);
            let mut counted = Vec::from_iter(own);
            counted.iter_mut().for_each(|old| old.is_spared |= lineage.has_lost(old.generation));
            counted.retain(|old| !old.is_spared && !old.is_expired);
            counted.sort_by_key(|old| old.time);
            counted.into_iter().rev().skip(count).for_each(|old| old.is_expired = true);
        }
    }

    /// The backups that a restore reads, each under the name of its new volume.
    fn read(&self, order: &VolumeOrder) -> Option<Vec<FakeSnapshot>> {
        let all = self.snapshots();
        let in_time =
            || all.iter().filter(|it| order.data_at == Timestamp::NEVER || it.time <= order.data_at);
        let chosen = order.backups.iter().map(|place| {
            let own = in_time().filter(|it| it.repository == place.repository && !it.is_expired);
            let best = own.filter_map(|it| Some((place.rank(it.id, it.time)?, it))).max_by_key(|it| it.0)?.1;
            Some(FakeSnapshot { volume: place.volume.clone(), ..best.clone() })
        });
        chosen.collect()
    }
}

/// Carries out orders on a fake machine.
#[derive(Clone)]
pub struct FakeVolumes {
    pub env: Env,
    pub machine: FakeExecutor,
    pub links: FakeLinks,
    pub archive: FakeArchive,
    /// A bug that tests plant: `Send` declares the earlier copy final.
    pub skips_last_pass: bool,
    /// Another: a copy is replaced by whatever is sent.
    pub overwrites_copies: bool,
    /// How much longer a backup takes than other orders.
    pub upload_time: Duration,
}

impl std::fmt::Debug for FakeVolumes {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("FakeVolumes").finish_non_exhaustive()
    }
}

#[boxed_async]
impl VolumeWorker for FakeVolumes {
    async fn carry_out(&self, order: &VolumeOrder, progress: ShowProgress<'_>) -> OrderReport {
        progress(0, 1);
        let reads = matches!(
            order.step,
            VolumeStep::Copy | VolumeStep::Backup | VolumeStep::Presend | VolumeStep::Send
        );
        let data = if reads { self.machine.with_disk(|disk| disk.snapshot(order)) } else { None };
        let is_used = self.machine.uses(&order.volumes);
        self.env.sleep(if order.step == VolumeStep::Backup { WORK + self.upload_time } else { WORK }).await;
        let done = match (order.step, data) {
            (VolumeStep::Send | VolumeStep::SetAside | VolumeStep::Promote, _) if is_used => {
                Err("it is in use".into())
            }
            (VolumeStep::Download | VolumeStep::Install, _) => return self.restore(order),
            (_, Some(data)) => {
                self.archive.add(order, &data);
                let failed = order
                    .to
                    .iter()
                    .filter_map(|to| Some((to.to_string(), self.send(order, *to, &data).err()?)));
                return OrderReport {
                    failures: failed.collect(),
                    generations: data.held(order.group).generations,
                    ..OrderReport::ended("")
                };
            }
            (VolumeStep::Promote, _) => self.machine.with_disk(|disk| disk.promote(order)),
            (VolumeStep::SetAside, _) => {
                self.machine
                    .with_disk(|disk| order.volumes.iter().for_each(|name| disk.set_aside(order, name)));
                Ok(())
            }
            (step, _) => Err(format!("{step:?} is not possible here")),
        };
        OrderReport::ended(done.err().unwrap_or_default())
    }

    async fn keep(&self, duties: &VolumeDuties) {
        self.machine.with_disk(|disk| disk.keep(duties));
    }
}

impl FakeVolumes {
    fn restore(&self, order: &VolumeOrder) -> OrderReport {
        let Some(chosen) = self.archive.read(order) else {
            return OrderReport::ended("there is no such backup");
        };
        let data_at = chosen.iter().map(|backup| backup.time).max().unwrap_or_default();
        let volumes: BTreeMap<_, _> = chosen.into_iter().map(|backup| (backup.volume, backup.data)).collect();
        if order.step == VolumeStep::Install {
            if self.machine.uses(&Vec::from_iter(volumes.keys().cloned())) {
                return OrderReport::ended("it is in use");
            }
            self.machine.with_disk(|disk| disk.install(order, volumes));
        }
        OrderReport { data_at, ..OrderReport::ended("") }
    }

    fn send(&self, order: &VolumeOrder, to: NodeId, data: &FakeCopy) -> Result<(), String> {
        (self.links)(to).ok_or("it cannot be reached")?.with_disk(|disk| {
            let is_allowed =
                disk.inbound.iter().any(|own| own.group == order.group && own.from == order.node);
            let operation = if order.step == VolumeStep::Send { order.operation } else { 0 };
            let earlier = disk.copies.get(&order.group).filter(|_| self.skips_last_pass && operation != 0);
            let mut copy = earlier.unwrap_or(data).clone();
            copy.operation = operation;
            if !is_allowed {
                return Err("it refuses".into());
            }
            if self.overwrites_copies {
                disk.copies.remove(&order.group);
            }
            disk.receive(order.group, copy);
            Ok(())
        })
    }
}
