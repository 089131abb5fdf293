//! Invariant: a write that is in some volume, copy or backup stays in one, unless a disaster destroys its disk.
//!
//! The retention may remove the last backup with a write only after a restore or failover, which announces what it loses.

use skep_executor::fake_volumes::FakeData;

use crate::world::World;

#[derive(Debug)]
enum Place {
    Host(usize),
    /// By its position in the archive.
    Backup(usize),
}

/// All data at the last step.
#[derive(Debug, Default)]
pub(crate) struct SurvivingWrites(Vec<(Place, FakeData)>);

pub(crate) fn includes(found: &FakeData, wanted: &FakeData) -> bool {
    wanted.iter().all(|(task, count)| found.get(task) >= Some(count))
}

impl SurvivingWrites {
    pub(crate) fn check(&mut self, world: &World) -> Result<(), String> {
        let before = std::mem::take(&mut self.0);
        for (host, (_, machine)) in world.agents.machines().iter().enumerate() {
            self.0.extend(
                machine.volumes().into_values().chain(machine.copies()).map(|data| (Place::Host(host), data)),
            );
        }
        let archive = world.archive.snapshots();
        let backups =
            || archive.iter().enumerate().filter(|(_, it)| !it.repository.is_empty() && !it.is_expired);
        self.0.extend(backups().map(|(at, backup)| (Place::Backup(at), backup.data.clone())));

        let damaged = world.take_damaged_disks();
        for (place, data) in before {
            let may_go = match place {
                Place::Host(host) => damaged.contains(&host),
                Place::Backup(at) => backups().any(|(_, later)| later.id.supersedes(archive[at].id)),
            };
            if !may_go && !self.0.iter().any(|(_, found)| includes(found, &data)) {
                return Err(format!(
                    "surviving writes are destroyed: {place:?} had {data:?}, and what is left is {:?}",
                    self.0
                ));
            }
        }
        Ok(())
    }
}
