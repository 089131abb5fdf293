//! The named volumes of a service's slot, as far as they are known before it has a node.

use crate::task::label;
use crate::template::{self, Term};
use crate::{Mount, MountKind, MountRole, ServiceId, ServiceSpec, VolumeMount};

/// A named volume that the tasks of one slot mount.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SlotVolume {
    /// Its name. Templates stay in it if they depend on the node or the task.
    pub name: String,
    /// Whether its data is on one node, so that the slot must stay there. Data of a volume with driver options is
    /// elsewhere, a name that depends on the node or the task asks for a new volume each time, and a disposable one has none.
    pub binds: bool,
    /// Whether it is mounted for writing.
    pub writes: bool,
}

impl ServiceSpec {
    /// Whether its tasks mount a named volume.
    pub fn has_named_volumes(&self) -> bool {
        self.named_volumes().next().is_some()
    }

    /// The named volumes of a slot; 0 is that of a global service.
    pub fn slot_volumes(&self, service: ServiceId, slot: u32) -> Vec<SlotVolume> {
        let of_slot = |(mount, volume): (&Mount, &VolumeMount)| {
            let name = self.expand_for_slot(service, slot, &volume.name);
            let binds = name.is_some() && self.role_of(mount) == MountRole::NamedVolume;
            SlotVolume { name: name.unwrap_or_else(|| volume.name.clone()), binds, writes: !mount.read_only }
        };
        self.named_volumes().map(of_slot).collect()
    }

    /// The names of the volumes that hold a slot to a node.
    pub fn binding_volumes(&self, service: ServiceId, slot: u32) -> Vec<String> {
        let all = self.slot_volumes(service, slot).into_iter();
        all.filter(|volume| volume.binds).map(|volume| volume.name).collect()
    }

    /// The names of the volumes that the tasks of a slot may write.
    pub fn written_volumes(&self, service: ServiceId, slot: u32) -> Vec<String> {
        let all = self.slot_volumes(service, slot).into_iter();
        all.filter(|volume| volume.writes).map(|volume| volume.name).collect()
    }

    /// A volume's name with its templates filled in; none if that takes the node or the task.
    pub fn expand_for_slot(&self, service: ServiceId, slot: u32, name: &str) -> Option<String> {
        let value = |term: &Term<'_>| match term {
            Term::Field(".Service.ID") => Some(service.to_string()),
            Term::Field(".Service.Name") => Some(self.name.clone()),
            Term::Field(".Task.Slot") if slot != 0 => Some(slot.to_string()),
            term => label(&self.labels, term),
        };
        template::expand(name, &value).ok()
    }

    /// The mounts of volumes that have a name.
    pub fn named_volumes(&self) -> impl Iterator<Item = (&Mount, &VolumeMount)> {
        self.task.container.mounts.iter().filter_map(|mount| match &mount.kind {
            MountKind::Volume(volume) if !volume.name.is_empty() => Some((mount, volume)),
            _ => None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_binds_if_it_is_the_same_on_every_node() {
        let mut spec = ServiceSpec { name: "db".into(), ..ServiceSpec::default() };
        for (name, read_only) in [
            ("{{.Service.Name}}-{{.Task.Slot}}", false),
            ("at-{{.Node.Hostname}}", false),
            ("seed", true),
            ("", false),
        ] {
            let kind = MountKind::Volume(VolumeMount { name: name.into(), ..VolumeMount::default() });
            spec.task.container.mounts.push(Mount { target: "/data".into(), kind, read_only });
        }
        let id = ServiceId::new(1);
        assert_eq!(spec.binding_volumes(id, 2), ["db-2", "seed"]);
        assert_eq!(spec.written_volumes(id, 2), ["db-2", "at-{{.Node.Hostname}}"]);
    }
}
