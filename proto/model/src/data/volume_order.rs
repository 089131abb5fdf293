//! What managers ask nodes to do with the data of volumes, and what nodes answer.

use std::time::Duration;

use crate::{
    AdoptedTask, BoundVolume, Content, DataId, Generation, HeldCopy, Labels, NodeId, PullPolicy, Redactable,
    Retention, Timestamp, VolumeGroupId,
};

/// One step of work on a group of volumes. A node may carry it out any number of times.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct VolumeOrder {
    pub id: u64,
    pub group: VolumeGroupId,
    pub step: VolumeStep,
    /// The node that does it.
    pub node: NodeId,
    /// When it was given.
    pub since: Timestamp,
    pub volumes: Vec<String>,
    /// The data that the volumes must have to be read, as far as it is known. `Promote` and `Install` give them these ids.
    pub data: Vec<BoundVolume>,
    /// The nodes to send to.
    pub to: Vec<NodeId>,
    /// The repositories to write or read.
    pub backups: Vec<BackupPlace>,
    /// The command that runs before a snapshot.
    pub before: Vec<String>,
    pub freeze_limit: Option<Duration>,
    /// The id of the operation that it is a step of; 0 for none.
    pub operation: u64,
    /// A restore reads the last backup up to this time; never means the newest. For `Presend` and `Promote`, the time of the
    /// copy that the destination had before, if that counts.
    pub data_at: Timestamp,
    /// What is appended to the names of volumes that are set aside.
    pub suffix: String,
    pub report: OrderReport,
    /// Whether it is a [`crate::VolumeGroup::extra_copy`], which may need a snapshot of its own.
    pub is_extra: bool,
    /// The paths that the node must have, or else it refuses a `Promote`. They are added when the order is sent, and not stored.
    pub paths: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum VolumeStep {
    /// Takes a snapshot and sends it to other nodes.
    #[default]
    Copy,
    /// Takes a snapshot and saves it.
    Backup,
    /// Sends the volumes while their tasks run, so that little is left to send afterwards.
    Presend,
    /// Reads backups into a place beside the volumes.
    Download,
    /// Waits until no task uses the volumes. No node gets this order.
    Stop,
    /// Sends the volumes after their tasks have stopped.
    Send,
    /// Turns the node's copy into volumes.
    Promote,
    /// Turns what was downloaded into volumes.
    Install,
    /// Renames volumes that no longer count.
    SetAside,
}

/// The repository of one volume.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct BackupPlace {
    pub volume: String,
    /// The name of the target.
    pub target: String,
    /// The repository's path in it.
    pub repository: String,
    /// What to keep after a scheduled backup. None for a manual one, which is outside the retention.
    pub keep: Option<Retention>,
    /// A command that runs before the snapshot, after that of the order, in a container that mounts this volume.
    pub before: Vec<String>,
    /// Whether it is the backup that follows the first deployment.
    pub is_first: bool,
    /// A restore reads the last backup of this history up to `until`.
    pub history: u64,
    /// Never means that any history will do.
    pub until: Timestamp,
    /// The data that a recovery brings back. Its later backups count too: a restored swarm does not know them.
    pub lost: DataId,
    /// The only file or directory to restore, relative to the volume; all if empty.
    pub path: String,
    /// As in [`crate::BackupPolicy::command`].
    pub command: Vec<String>,
    /// The services in whose tasks its commands may run. If empty, any container that mounts the volume will do.
    pub runs_in: Vec<String>,
}

/// How far a node is with an order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct OrderReport {
    pub done: bool,
    pub done_bytes: u64,
    pub total_bytes: u64,
    /// Why all of it failed.
    pub error: String,
    /// Why parts of it failed: for a copy by the id of the node, for a backup by the name of the volume. A restore names the
    /// repository that is damaged.
    pub failures: Labels,
    /// The time of the backup that was read.
    pub data_at: Timestamp,
    /// The generations of the volumes that were copied.
    pub generations: Vec<Generation>,
    /// The volumes whose backups have no files.
    pub empty: Vec<String>,
    /// None if it took no snapshot.
    pub cost: Option<SnapshotCost>,
}

/// What a snapshot has taken from the tasks and the disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct SnapshotCost {
    pub frozen_ms: u64,
    /// 0 on a file system with reflinks.
    pub used_bytes: u64,
    /// What was left on the disk.
    pub free_bytes: u64,
}

/// Everything that one node has to do and keep.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct VolumeDuties {
    pub orders: Vec<VolumeOrder>,
    /// What other nodes may send to it.
    pub inbound: Vec<InboundVolumes>,
    /// The groups whose snapshot it keeps for the next time.
    pub snapshots: Vec<VolumeGroupId>,
    /// The groups of which it keeps a copy.
    pub copies: Vec<VolumeGroupId>,
    /// The operations whose downloads it keeps.
    pub operations: Vec<u64>,
    pub adopted: Vec<AdoptedTask>,
    /// Up to these generations, the data in its copies lives on in some volume, or was removed by a user.
    pub expendable: Vec<Generation>,
    /// The copies that it has reported, and that are to go. It sets them aside unless they are expendable.
    pub unneeded: Vec<HeldCopy>,
}

/// The permission for one node to renew a copy.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct InboundVolumes {
    pub group: VolumeGroupId,
    pub from: NodeId,
    pub volumes: Vec<String>,
    /// The sources of the tasks' bind mounts and devices. A move is refused if one is missing.
    pub paths: Vec<String>,
    /// The images of the running tasks. The node gets them before it accepts a move.
    pub images: Vec<NeededImage>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct NeededImage {
    pub name: String,
    pub pull: PullPolicy,
    pub registry_login: Content,
}

impl BackupPlace {
    /// How a `repository` begins that is another volume of the node.
    const VOLUME: &str = "volume:";

    /// For a restore that copies the node's volume `source`, and reads no backup.
    pub fn of_volume(volume: &str, source: &str) -> Self {
        Self { volume: volume.to_owned(), repository: [Self::VOLUME, source].concat(), ..Self::default() }
    }

    /// See [`Self::of_volume`].
    pub fn source_volume(&self) -> Option<&str> {
        self.repository.strip_prefix(Self::VOLUME)
    }

    pub fn is_dump(&self) -> bool {
        !self.command.is_empty()
    }

    /// How well a backup of this data suits a restore, the higher the better; none if it must not be used.
    /// The later backup wins, and of two from the same time, the one of the wanted history.
    pub fn rank(&self, data: DataId, time: Timestamp) -> Option<(Timestamp, bool)> {
        let is_same_history = data.history == self.history;
        let counts_anyway = if self.lost.is_known() {
            data.is_or_supersedes(self.lost)
        } else {
            // It is from the same snapshot as the backup that the user has chosen.
            time == self.until
        };
        let is_in_time = time <= self.until && (is_same_history || !data.is_known());
        (self.until == Timestamp::NEVER || is_in_time || counts_anyway).then_some((time, is_same_history))
    }
}

impl VolumeOrder {
    /// An order about nothing yet.
    pub fn new(id: u64, group: VolumeGroupId, step: VolumeStep, node: NodeId) -> Self {
        Self {
            id,
            group,
            step,
            node,
            since: Timestamp::NEVER,
            volumes: Vec::new(),
            data: Vec::new(),
            to: Vec::new(),
            backups: Vec::new(),
            before: Vec::new(),
            freeze_limit: None,
            operation: 0,
            data_at: Timestamp::NEVER,
            suffix: String::new(),
            report: OrderReport::default(),
            is_extra: false,
            paths: Vec::new(),
        }
    }

    /// Whether `Promote` may take only the copy that `Send` has made in this operation. A failover takes any.
    pub fn needs_final_copy(&self) -> bool {
        self.data_at == Timestamp::NEVER
    }
}

impl VolumeStep {
    /// Whether no task may use the volumes during this step.
    pub fn excludes_tasks(self) -> bool {
        matches!(self, Self::Stop | Self::Send | Self::Promote | Self::Install | Self::SetAside)
    }
}

impl OrderReport {
    /// How the errors of a backup's commands begin. What the command has printed follows the first colon.
    pub const BEFORE_FAILED: &str = "the command before the copy, in";
    pub const DUMP_FAILED: &str = "the backup command, in";

    /// Marks where a command's output begins in one of a report's errors, which are stored as plain text.
    pub fn redactable(error: &str) -> Redactable {
        let has_output = error.starts_with(Self::BEFORE_FAILED) || error.starts_with(Self::DUMP_FAILED);
        let output_at = if has_output { error.find(": ").map(|colon| colon + 2) } else { None };
        Redactable::new(error.to_owned(), output_at)
    }

    /// The report of an order that has ended, with an error unless that is empty.
    pub fn ended(error: impl Into<String>) -> Self {
        Self { done: true, error: error.into(), ..Self::default() }
    }

    /// Why this part failed; empty if it did not.
    pub fn error_of(&self, part: &str) -> &str {
        self.failures.get(part).unwrap_or(&self.error)
    }
}
