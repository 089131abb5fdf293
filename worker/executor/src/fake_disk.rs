//! What a fake machine has on its disk: volumes with their ids, and copies of other machines' volumes.

use std::collections::BTreeMap;

use skep_model::{BoundVolume, DataId, InboundVolumes, NodeData, NodeVolume, VolumeGroupId, VolumeOrder};

use crate::fake_volumes::FakeData;

/// By their names.
pub(crate) type Volumes = BTreeMap<String, (DataId, FakeData)>;

#[derive(Debug, Default)]
pub(crate) struct Disk {
    /// The machine's number; none if it reports no identities.
    pub(crate) host: Option<u64>,
    pub(crate) volumes: Volumes,
    /// Each with the operation that sent it last; 0 for none.
    pub(crate) copies: BTreeMap<VolumeGroupId, (u64, Volumes)>,
    pub(crate) inbound: Vec<InboundVolumes>,
    /// The operations whose data has become volumes.
    installed: Vec<u64>,
    removed: Vec<DataId>,
    created: u64,
}

impl Disk {
    pub(crate) fn host_id(&self) -> u64 {
        self.host.map_or(0, |number| number + 1)
    }

    pub(crate) fn report(&self) -> Option<NodeData> {
        let volumes = self.volumes.iter().map(|(name, it)| NodeVolume {
            name: name.clone(),
            id: it.0,
            ..NodeVolume::default()
        });
        self.host.map(|_| NodeData { volumes: volumes.collect(), removed: self.removed.clone() })
    }

    /// Returns whether the volume is new.
    pub(crate) fn create(&mut self, name: &str) -> bool {
        self.created += 1;
        let id = DataId { history: self.host_id() * 1_000_000 + self.created, branch: 0 };
        self.volumes.entry(name.to_owned()).or_insert((id, FakeData::new())).0 == id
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
    pub(crate) fn read(&self, order: &VolumeOrder) -> Option<Volumes> {
        let volumes = order.volumes.iter().map(|name| Some((name.clone(), self.volumes.get(name)?.clone())));
        order.data.iter().all(|bound| self.has(bound)).then(|| volumes.collect())?
    }

    pub(crate) fn promote(&mut self, order: &VolumeOrder) -> Result<(), String> {
        if !self.installed.contains(&order.operation) {
            let is_right = |copy: &&(u64, _)| !order.needs_final_copy() || copy.0 == order.operation;
            let copy = &self.copies.get(&order.group).filter(is_right).ok_or("it has no such copy")?.1;
            let found = order.data.iter().map(|bound| {
                let volume = copy.values().find(|it| it.0.history == bound.id.history);
                Ok((bound.name.clone(), volume.ok_or("its copy is one of other volumes")?.1.clone()))
            });
            self.install(order, found.collect::<Result<_, String>>()?);
            self.copies.remove(&order.group);
        }
        Ok(())
    }

    pub(crate) fn install(&mut self, order: &VolumeOrder, mut data: BTreeMap<String, FakeData>) {
        if !self.installed.contains(&order.operation) {
            for BoundVolume { name, id, .. } in &order.data {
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
