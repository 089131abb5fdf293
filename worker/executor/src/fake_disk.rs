//! What a fake machine has on its disk: volumes with their ids, and copies of other machines' volumes.

use std::collections::BTreeMap;

use skep_model::{
    BoundVolume, DataId, Generation, HeldCopy, InboundVolumes, Lineage, MountKind, NodeData, NodeVolume,
    SlotPath, TaskAssignment, Timestamp, VolumeDuties, VolumeGroupId, VolumeOrder, directory_volume,
};

use crate::fake_volumes::FakeData;

/// By their names.
pub(crate) type Volumes = BTreeMap<String, (DataId, FakeData)>;

/// The volumes of an order at one point in time.
#[derive(Clone, Debug)]
pub(crate) struct FakeCopy {
    /// The operation whose last pass it is; 0 for none.
    pub(crate) operation: u64,
    pub(crate) volumes: Volumes,
    pub(crate) lineages: BTreeMap<DataId, Lineage>,
    taken_at: Timestamp,
}

impl FakeCopy {
    pub(crate) fn held(&self, group: VolumeGroupId) -> HeldCopy {
        let generations = self.lineages.iter().map(|(id, lineage)| lineage.newest(*id)).collect();
        HeldCopy { group, taken_at: self.taken_at, generations }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    /// The machine's number; none if it reports no identities.
    pub(crate) host: Option<u64>,
    pub(crate) volumes: Volumes,
    pub(crate) copies: BTreeMap<VolumeGroupId, FakeCopy>,
    /// A change makes the machine describe itself again.
    pub(crate) reported_copies: Vec<HeldCopy>,
    lineages: BTreeMap<DataId, Lineage>,
    /// How often its daemon has started.
    starts: u64,
    expendable: Vec<Generation>,
    pub(crate) inbound: Vec<InboundVolumes>,
    /// The operations whose data has become volumes.
    installed: Vec<u64>,
    removed: Vec<DataId>,
    created: u64,
    /// The paths of the host that some volumes stand for, and the slots of the anonymous ones. Both by the history of the data.
    directories: BTreeMap<u64, String>,
    owners: BTreeMap<u64, SlotPath>,
}

impl Disk {
    pub(crate) fn host_id(&self) -> u64 {
        self.host.map_or(0, |number| number + 1)
    }

    fn run(&self) -> u64 {
        self.host_id() * 1_000_000 + self.starts
    }

    pub(crate) fn note_start(&mut self) {
        self.starts += 1;
        self.expendable.clear();
    }

    /// The counters stand for random numbers, so they do not go back.
    pub(crate) fn roll_back(&mut self, image: Self) {
        *self = Self { starts: self.starts, created: self.created, inbound: Vec::new(), ..image };
    }

    pub(crate) fn report_copies(&mut self) {
        self.reported_copies = self.copies.iter().map(|(group, copy)| copy.held(*group)).collect();
    }

    pub(crate) fn report(&self) -> Option<NodeData> {
        let volumes = self.volumes.iter().map(|(name, it)| NodeVolume {
            name: name.clone(),
            id: it.0,
            directory: self.directories.get(&it.0.history).cloned().unwrap_or_default(),
            owner: self.owners.get(&it.0.history).cloned(),
            lineage: self.lineages.get(&it.0).cloned().unwrap_or_default().with_open_run(it.0, self.run()),
            ..NodeVolume::default()
        });
        self.host.map(|_| NodeData {
            volumes: volumes.collect(),
            removed: self.removed.clone(),
            removed_runs: self
                .removed
                .iter()
                .filter_map(|id| self.lineages.get(id))
                .flat_map(|it| it.runs.clone())
                .collect(),
            copies: self.reported_copies.clone(),
        })
    }

    /// Returns whether the volume is new.
    pub(crate) fn create(&mut self, name: &str) -> bool {
        self.created += 1;
        let id = DataId { history: self.host_id() * 1_000_000 + self.created, branch: 0 };
        self.volumes.entry(name.to_owned()).or_insert((id, FakeData::new())).0 == id
    }

    /// Gives a starting task its paths and anonymous volumes, which its program writes at once. Returns their names.
    pub(crate) fn open_places(&mut self, task: &TaskAssignment) -> Vec<String> {
        let mut names = Vec::new();
        for path in &task.data.directories {
            let name = directory_volume(path);
            let history = self.history_of(&name);
            self.directories.insert(history, path.clone());
            names.push(name);
        }
        let mounts = task.spec.task.container.mounts.iter();
        for mount in
            mounts.filter(|it| matches!(&it.kind, MountKind::Volume(volume) if volume.name.is_empty()))
        {
            let owner =
                SlotPath { service: task.spec.name.clone(), slot: task.slot, target: mount.target.clone() };
            let bound = task
                .data
                .volumes
                .iter()
                .find(|it| it.target == mount.target && self.volumes.contains_key(&it.name));
            let is_own =
                |id: &DataId| task.data.keeps_anonymous && self.owners.get(&id.history) == Some(&owner);
            let own = self.volumes.iter().filter(|(_, (id, _))| is_own(id)).max_by_key(|(_, (id, _))| *id);
            let known = bound.map(|it| &it.name).or(own.map(|(name, _)| name)).cloned();
            let name = known.unwrap_or_else(|| format!("anonymous-{}", task.id));
            let history = self.history_of(&name);
            self.owners.extend(task.data.keeps_anonymous.then_some((history, owner)));
            names.push(name);
        }
        names
    }

    /// Creates the volume if it is missing.
    fn history_of(&mut self, name: &str) -> u64 {
        self.create(name);
        self.volumes.get(name).map_or(0, |(id, _)| id.history)
    }

    pub(crate) fn remove(&mut self, name: &str) -> Option<FakeData> {
        let (id, data) = self.volumes.remove(name)?;
        self.removed.push(id);
        Some(data)
    }

    pub(crate) fn rename(&mut self, name: &str, new: &str) -> bool {
        let volume = (!self.volumes.contains_key(new)).then(|| self.volumes.remove(name)).flatten();
        volume.map(|volume| self.volumes.insert(new.to_owned(), volume)).is_some()
    }

    fn has(&self, bound: &BoundVolume) -> bool {
        !bound.id.is_known() || self.volumes.get(&bound.name).is_some_and(|it| it.0 == bound.id)
    }

    /// Whether a task that is bound to this data may start.
    pub(crate) fn admits(&self, bound: &BoundVolume) -> bool {
        self.has(bound) || self.removed.contains(&bound.id)
    }

    /// The volumes of an order; none if one is missing or has other data.
    pub(crate) fn snapshot(&mut self, order: &VolumeOrder) -> Option<FakeCopy> {
        let volumes = order.volumes.iter().map(|name| Some((name.clone(), self.volumes.get(name)?.clone())));
        let volumes = volumes
            .collect::<Option<Volumes>>()
            .filter(|_| order.data.iter().all(|bound| self.has(bound)))?;
        let (run, mut lineages) = (self.run(), BTreeMap::new());
        for (id, _) in volumes.values() {
            let lineage = self.lineages.entry(*id).or_default();
            lineage.advance(*id, run);
            lineages.insert(*id, lineage.clone());
        }
        Some(FakeCopy { operation: 0, volumes, lineages, taken_at: order.since })
    }

    pub(crate) fn receive(&mut self, group: VolumeGroupId, copy: FakeCopy) {
        self.drop_copy(group, &Vec::from_iter(copy.lineages.clone()));
        let is_reported =
            self.reported_copies.iter().any(|reported| reported.has_same_runs(&copy.held(group)));
        self.copies.insert(group, copy);
        if !is_reported {
            self.report_copies();
        }
    }

    pub(crate) fn keep(&mut self, duties: &VolumeDuties) {
        self.inbound.clone_from(&duties.inbound);
        self.expendable.clone_from(&duties.expendable);
        let others = self.copies.iter().filter(|(group, _)| !duties.copies.contains(group));
        for held in Vec::from_iter(others.map(|(group, copy)| copy.held(*group))) {
            if duties.unneeded.contains(&held) {
                self.drop_copy(held.group, &[]);
            }
            self.report_copies();
        }
    }

    /// Deletes a copy, or sets it aside.
    fn drop_copy(&mut self, group: VolumeGroupId, offered: &[(DataId, Lineage)]) {
        let Some(copy) = self.copies.remove(&group) else { return };
        let held = copy.held(group);
        if held.may_be_replaced(offered, &self.expendable) {
            return;
        }
        for (name, (_, data)) in copy.volumes {
            let name = format!("{name}{}-{}", held.suffix(Timestamp::NEVER), self.created);
            self.create(&name);
            self.volumes.entry(name).and_modify(|volume| volume.1 = data);
        }
    }

    pub(crate) fn promote(&mut self, order: &VolumeOrder) -> Result<(), String> {
        if !self.installed.contains(&order.operation) {
            let is_right = |copy: &&FakeCopy| !order.needs_final_copy() || copy.operation == order.operation;
            let copy = self.copies.get(&order.group).filter(is_right).ok_or("it has no such copy")?;
            let found = order.data.iter().map(|bound| {
                let volume = copy.volumes.values().find(|it| it.0.history == bound.id.history);
                let (id, data) = volume.ok_or("its copy is one of other volumes")?;
                self.lineages.insert(bound.id, copy.lineages.get(id).cloned().unwrap_or_default());
                Ok((bound.name.clone(), data.clone()))
            });
            let found = found.collect::<Result<_, String>>()?;
            self.install(order, found);
            self.copies.remove(&order.group);
        }
        Ok(())
    }

    pub(crate) fn install(&mut self, order: &VolumeOrder, mut data: BTreeMap<String, FakeData>) {
        if !self.installed.contains(&order.operation) {
            for BoundVolume { name, id, directory, .. } in &order.data {
                self.directories.extend((!directory.is_empty()).then(|| (id.history, directory.clone())));
                self.set_aside(order, name);
                self.volumes.extend(data.remove(name).map(|data| (name.clone(), (*id, data))));
            }
            self.installed.push(order.operation);
        }
    }

    pub(crate) fn set_aside(&mut self, order: &VolumeOrder, name: &str) {
        let aside = format!("{name}{}", order.suffix);
        if !self.rename(name, &aside) {
            self.rename(name, &format!("{aside}-{}", order.id));
        }
    }
}
