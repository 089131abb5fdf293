//! The volumes of fake machines: their data, its copies, and the lease. There are no backups.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use skep_model::{
    InboundVolumes, NodeId, OrderReport, TaskId, VolumeDuties, VolumeGroupId, VolumeOrder, VolumeStep,
};
use skep_runtime::Env;

use crate::fake::FakeExecutor;
use crate::{ShowProgress, VolumeWorker};

/// The content of a volume: how much each task has written to it.
pub type FakeData = BTreeMap<TaskId, u64>;
/// Returns another machine, if it can be reached.
pub type FakeLinks = Arc<dyn Fn(NodeId) -> Option<FakeExecutor> + Send + Sync>;

/// How long each order takes.
const WORK: Duration = Duration::from_millis(300);

/// What a machine has on its disk.
#[derive(Debug, Default)]
pub(crate) struct Disk {
    pub(crate) volumes: BTreeMap<String, FakeData>,
    /// Each with the operation that sent it last; 0 for none.
    copies: BTreeMap<VolumeGroupId, (u64, BTreeMap<String, FakeData>)>,
    inbound: Vec<InboundVolumes>,
    /// The operations whose copy has become volumes.
    promoted: Vec<u64>,
}

/// Carries out orders on a fake machine.
#[derive(Clone)]
pub struct FakeVolumes {
    pub env: Env,
    pub machine: FakeExecutor,
    pub links: FakeLinks,
    /// A bug that tests plant: `Send` declares the earlier copy final.
    pub skips_last_pass: bool,
}

impl std::fmt::Debug for FakeVolumes {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("FakeVolumes").finish_non_exhaustive()
    }
}

#[async_trait]
impl VolumeWorker for FakeVolumes {
    async fn carry_out(&self, order: &VolumeOrder, progress: ShowProgress<'_>) -> OrderReport {
        progress(0, 1);
        let data = self.machine.with_disk(|disk| {
            order
                .volumes
                .iter()
                .map(|name| Some((name.clone(), disk.volumes.get(name)?.clone())))
                .collect::<Option<_>>()
        });
        let is_used = self.machine.uses(&order.volumes);
        self.env.sleep(WORK).await;
        let done = match (order.step, data) {
            (VolumeStep::Send | VolumeStep::SetAside | VolumeStep::Promote, _) if is_used => {
                Err("it is in use".into())
            }
            (VolumeStep::Copy | VolumeStep::Presend | VolumeStep::Send, Some(data)) => {
                let failed = order
                    .to
                    .iter()
                    .filter_map(|to| Some((to.to_string(), self.send(order, *to, &data).err()?)));
                return OrderReport { failures: failed.collect(), ..OrderReport::ended("") };
            }
            (VolumeStep::Promote, _) => self.machine.with_disk(|disk| disk.promote(order)),
            (VolumeStep::SetAside, _) => {
                self.machine.with_disk(|disk| disk.set_aside(order));
                Ok(())
            }
            (step, _) => Err(format!("{step:?} is not possible here")),
        };
        OrderReport::ended(done.err().unwrap_or_default())
    }

    async fn keep(&self, duties: &VolumeDuties) {
        self.machine.with_disk(|disk| {
            disk.inbound.clone_from(&duties.inbound);
            disk.copies.retain(|group, _| duties.copies.contains(group));
        });
    }
}

impl FakeVolumes {
    fn send(&self, order: &VolumeOrder, to: NodeId, data: &BTreeMap<String, FakeData>) -> Result<(), String> {
        (self.links)(to).ok_or("it cannot be reached")?.with_disk(|disk| {
            let is_allowed =
                disk.inbound.iter().any(|own| own.group == order.group && own.from == order.node);
            let operation = if order.step == VolumeStep::Send { order.operation } else { 0 };
            let earlier = disk.copies.get(&order.group).filter(|_| self.skips_last_pass && operation != 0);
            let data = earlier.map_or(data, |copy| &copy.1).clone();
            is_allowed
                .then(|| drop(disk.copies.insert(order.group, (operation, data))))
                .ok_or("it refuses".into())
        })
    }
}

impl Disk {
    fn promote(&mut self, order: &VolumeOrder) -> Result<(), String> {
        if !self.promoted.contains(&order.operation) {
            let is_right = |copy: &&(u64, _)| !order.needs_final_copy() || copy.0 == order.operation;
            let data = self.copies.get(&order.group).filter(is_right).ok_or("it has no such copy")?.1.clone();
            self.copies.remove(&order.group);
            self.set_aside(order);
            self.volumes.extend(data);
            self.promoted.push(order.operation);
        }
        Ok(())
    }

    fn set_aside(&mut self, order: &VolumeOrder) {
        for name in &order.volumes {
            if let Some(data) = self.volumes.remove(name) {
                self.volumes.insert(format!("{name}{}-{}", order.suffix, order.id), data);
            }
        }
    }
}
