//! The volumes that are copied, saved and moved together, and the state of that work.

use std::fmt;

use crate::{
    BackupPlace, BackupState, BackupTarget, DataId, Generation, Meta, NodeId, SnapshotCost, Timestamp,
    VolumeGroupId, VolumeOrder, VolumeStep,
};

/// The volumes on one node that tasks mount together. Only those have a group that have a policy, or that were moved,
/// saved or restored.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct VolumeGroup {
    /// Nodes keep snapshots and copies under this id. It stays when the group moves.
    pub id: VolumeGroupId,
    pub meta: Meta,
    /// The node with the data that counts. It may have been removed.
    pub node: NodeId,
    pub hostname: String,
    /// Sorted by name.
    pub volumes: Vec<GroupVolume>,
    pub copies: Vec<VolumeCopy>,
    /// When the last round of copies began.
    pub copied_at: Timestamp,
    /// What is being done.
    pub order: Option<VolumeOrder>,
    /// A round of copies that has begun during a long backup. Nothing else runs beside the order.
    pub extra_copy: Option<VolumeOrder>,
    /// The current operation, or the last one.
    pub operation: Option<VolumeOperation>,
    /// Orders to set aside outdated data, on nodes that may be down for long.
    pub leftovers: Vec<VolumeOrder>,
    /// Whether its tasks run on although their node is drained, because the volumes can be moved.
    pub draining: bool,
    pub merged: Vec<MergedGroup>,
    /// The newer copies that the operator has decided against. Their holders set them aside.
    pub overruled: Vec<Generation>,
    /// The cost of the last snapshot on this node.
    pub cost: SnapshotCost,
}

/// A group that has become part of another. Its copies stay until those of the other one include its volumes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct MergedGroup {
    pub id: VolumeGroupId,
    pub volumes: Vec<String>,
    pub copies: Vec<VolumeCopy>,
}

/// One volume of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct GroupVolume {
    pub name: String,
    /// The lowest slot that uses it, or 1. Each replica has backups of its own.
    pub slot: u32,
    pub backup: BackupState,
    pub data: DataId,
    /// As in [`crate::NodeVolume::directory`].
    pub directory: String,
}

/// A copy of a group on another node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct VolumeCopy {
    pub node: NodeId,
    /// It has everything that was written before this time; never if it is not complete yet.
    pub taken_at: Timestamp,
    /// Why it could not be renewed the last time.
    pub error: String,
    /// The volumes that have joined the group, or were restored, since it was taken.
    pub lacks: Vec<String>,
    /// The generations of its volumes, as far as they are known.
    pub generations: Vec<Generation>,
}

/// A change of the data that counts, or of its node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct VolumeOperation {
    pub id: u64,
    pub kind: OperationKind,
    /// The hostname of the node that had the data before.
    pub from: String,
    /// The node that has it afterwards.
    pub to: NodeId,
    pub started_at: Timestamp,
    /// The time of the copy or backup that is used; never for a move, and for the newest backup.
    pub data_at: Timestamp,
    /// What a restore reads.
    pub backups: Vec<BackupPlace>,
    /// Whether the managers started it by themselves.
    pub automatic: bool,
    /// Never while it is in progress.
    pub ended_at: Timestamp,
    /// Why it was given up.
    pub error: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum OperationKind {
    #[default]
    Move,
    Failover,
    Restore,
}

impl VolumeGroup {
    /// A group with nothing to do.
    pub fn new(id: VolumeGroupId, node: NodeId, hostname: String) -> Self {
        Self {
            id,
            meta: Meta::default(),
            node,
            hostname,
            volumes: Vec::new(),
            copies: Vec::new(),
            copied_at: Timestamp::NEVER,
            order: None,
            operation: None,
            leftovers: Vec::new(),
            draining: false,
            merged: Vec::new(),
            extra_copy: None,
            overruled: Vec::new(),
            cost: SnapshotCost::default(),
        }
    }

    /// All its orders, on any node.
    pub fn orders(&self) -> impl Iterator<Item = &VolumeOrder> {
        self.order.iter().chain(&self.extra_copy).chain(&self.leftovers)
    }

    /// Its copies, and those of the groups that have become part of it.
    pub fn all_copies(&self) -> impl Iterator<Item = &VolumeCopy> {
        self.copies.iter().chain(self.merged.iter().flat_map(|part| &part.copies))
    }

    pub fn names(&self) -> Vec<String> {
        self.volumes.iter().map(|volume| volume.name.clone()).collect()
    }

    pub fn volume(&self, name: &str) -> Option<&GroupVolume> {
        self.volumes.iter().find(|volume| volume.name == name)
    }

    /// The operation in progress.
    pub fn active(&self) -> Option<&VolumeOperation> {
        self.operation.as_ref().filter(|operation| operation.ended_at == Timestamp::NEVER)
    }

    pub fn step(&self) -> Option<VolumeStep> {
        self.order.as_ref().map(|order| order.step)
    }

    /// The copies from which a task could start.
    pub fn whole_copies(&self) -> impl Iterator<Item = &VolumeCopy> {
        self.copies.iter().filter(|copy| self.volumes.iter().any(|volume| copy.has(&volume.name)))
    }

    /// The whole copies that have this volume, also those from before a merger.
    pub fn copies_of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a VolumeCopy> {
        let merged = self.merged.iter().filter(move |part| part.volumes.iter().any(|volume| volume == name));
        self.copies.iter().chain(merged.flat_map(|part| &part.copies)).filter(move |copy| copy.has(name))
    }

    /// Notes that no copy has the present data of this volume.
    pub fn outdate_copies_of(&mut self, name: &str) {
        for copy in &mut self.copies {
            if copy.has(name) {
                copy.lacks.push(name.to_owned());
            }
        }
        for part in &mut self.merged {
            part.volumes.retain(|volume| volume != name);
        }
        self.copied_at = Timestamp::NEVER;
    }

    /// All nodes that have something to do with it. Some may be listed twice.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        let others =
            self.all_copies().map(|copy| copy.node).chain(self.leftovers.iter().map(|order| order.node));
        others.chain([self.node]).chain(self.active().map(|operation| operation.to))
    }
}

impl GroupVolume {
    /// The repository with its last good backup. New ones go to that of its present name.
    pub fn repository(&self) -> String {
        match self.backup.repository.as_str() {
            "" => BackupTarget::repository(&self.name, self.slot),
            known => known.to_owned(),
        }
    }
}

impl VolumeCopy {
    /// One that has yet to be made.
    pub fn new(node: NodeId) -> Self {
        Self {
            node,
            taken_at: Timestamp::NEVER,
            error: String::new(),
            lacks: Vec::new(),
            generations: Vec::new(),
        }
    }

    pub fn has(&self, volume: &str) -> bool {
        self.taken_at != Timestamp::NEVER && !self.lacks.iter().any(|name| name == volume)
    }
}

impl VolumeOperation {
    /// How every [`Self::suffix`] begins.
    pub const KEPT: &str = "-before-";

    /// What is appended to the names of the volumes that it sets aside: `-before-move-20260329-031500`, in UTC.
    pub fn suffix(&self) -> String {
        format!("{}{}-{}", Self::KEPT, self.kind, Self::time_in_name(self.started_at))
    }

    /// The former name of a volume or directory that a restore has set aside.
    pub fn name_before_restore(name: &str) -> Option<&str> {
        let (former, time) = name.rsplit_once(&format!("{}{}-", Self::KEPT, OperationKind::Restore))?;
        jiff::civil::DateTime::strptime("%Y%m%d-%H%M%S", time).ok().map(|_| former)
    }

    pub(crate) fn time_in_name(time: Timestamp) -> String {
        let time = jiff::Timestamp::from_nanosecond(time.as_nanos().into()).unwrap_or_default();
        time.strftime("%Y%m%d-%H%M%S").to_string()
    }
}

impl fmt::Display for OperationKind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Move => "move",
            Self::Failover => "failover",
            Self::Restore => "restore",
        })
    }
}
