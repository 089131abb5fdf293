//! The identity of data. A volume's name is only a label.

use std::fmt;
use std::str::FromStr;

use crate::{Generation, HeldCopy, Lineage, TaskId};

/// Identifies the data in a volume. A node draws it when it creates the volume, and stores it beside the data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct DataId {
    /// The same in all copies and backups, and after every move, failover and restore.
    pub history: u64,
    /// Grows with each of those operations, so that what they leave behind has a lower one. It is their time in
    /// nanoseconds, or 0 before the first.
    pub branch: u64,
}

/// What a node reports about the data that it has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct NodeData {
    /// Its named volumes and the anonymous ones of slots, sorted by name.
    pub volumes: Vec<NodeVolume>,
    /// The data that users have removed lately. Any other that is gone is missing.
    pub removed: Vec<DataId>,
    /// The runs of that data. A copy with anything else has writes that nobody has removed.
    pub removed_runs: Vec<Generation>,
    /// Its copies of other nodes' volumes. They may have been renewed since.
    pub copies: Vec<HeldCopy>,
}

/// One volume of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct NodeVolume {
    pub name: String,
    pub id: DataId,
    /// The host's directory that has the files, unless they are in the node's data directory.
    pub directory: String,
    /// Whether a task loses nothing by leaving the node: the files are on a shared file system or in memory, or the volume
    /// is anonymous and was never written.
    pub dispensable: bool,
    /// Whose anonymous volume it is.
    pub owner: Option<SlotPath>,
    /// With its open run. Empty if it is not known.
    pub lineage: Lineage,
    /// Whether `directory` is a single file, which cannot be backed up.
    pub is_file: bool,
}

/// A path in the containers of one slot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct SlotPath {
    /// The service's name.
    pub service: String,
    pub slot: u32,
    pub target: String,
}

/// The data that a volume must have, in an assignment or an order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct BoundVolume {
    pub name: String,
    pub id: DataId,
    /// As in [`NodeVolume::directory`].
    pub directory: String,
    /// If not empty, it is mounted in place of the anonymous volume at this path.
    pub target: String,
}

/// What a node must know about the data of a task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TaskData {
    /// The task starts only on these, unless a user has removed them from the node.
    pub volumes: Vec<BoundVolume>,
    /// Whether its anonymous volumes belong to its slot.
    pub keeps_anonymous: bool,
    /// The sources of bind mounts that become volumes once they are written ([`directory_volume`]).
    pub directories: Vec<String>,
    /// Those of them that are to be backed up. They become volumes as soon as they have a file, whoever has written it.
    pub saved_directories: Vec<String>,
    /// Those of them whose data the slot has left on another node. They are created if they are missing.
    pub new_directories: Vec<String>,
    /// The targets at which it gets the copy of a project file, in place of any bind mount.
    pub copies: Vec<String>,
    /// Whether it is left running although it has never been healthy, if it has written to its volumes or directories by then.
    pub waits_for_health_once_written: bool,
    /// For a step or a one-off command: the service whose first slot lends it anonymous volumes. Otherwise empty.
    pub lent_by: String,
    /// Whether those are the writable copies, or all the others. A one-off command has the release that serves, and may set up
    /// its configuration. A step has a newer one, which must not get under the task that still runs.
    pub borrows_copies: bool,
    /// The earlier tasks of its slot and release on its node. It goes on with the container's files of the one that has run last.
    pub restarts: Vec<TaskId>,
}

impl TaskData {
    /// Whether an anonymous volume belongs to a slot, and so outlasts the task.
    pub fn keeps(&self, is_copy: bool) -> bool {
        if self.lent_by.is_empty() { self.keeps_anonymous } else { self.borrows_copies == is_copy }
    }
}

/// A task that was assigned before its service kept anonymous volumes and directories, or backed them up.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct AdoptedTask {
    pub task: TaskId,
    /// The service's name.
    pub service: String,
    pub slot: u32,
    pub data: TaskData,
}

/// How the names from [`directory_volume`] begin.
pub(crate) const DIRECTORY_PREFIX: &str = "directory-";

/// The name of the volume that stands for a file or directory of the host. Stored records and backups depend on the result.
pub fn directory_volume(path: &str) -> String {
    let path = crate::clean_path(path);
    let last = path.rsplit('/').next().unwrap_or_default().chars();
    let last: String = last.filter(|c| c.is_ascii_alphanumeric() || "_-".contains(*c)).take(32).collect();
    let hash = crate::base::hashed(path.bytes());
    format!("{DIRECTORY_PREFIX}{last}-{:012x}", (hash ^ (hash >> 64)) & 0xffff_ffff_ffff)
}

impl DataId {
    /// The id of data that its node has not reported yet, or that a version before 0.5 holds or has saved.
    pub const UNKNOWN: Self = Self { history: 0, branch: 0 };

    pub fn is_known(self) -> bool {
        self.history != 0
    }

    /// Whether a move, failover or restore has put this data in the place of the other.
    pub fn supersedes(self, other: Self) -> bool {
        self.is_known() && self.history == other.history && self.branch > other.branch
    }

    pub fn is_or_supersedes(self, other: Self) -> bool {
        self == other || self.supersedes(other)
    }
}

impl NodeData {
    pub fn volume(&self, name: &str) -> Option<&NodeVolume> {
        let index = self.volumes.binary_search_by(|volume| volume.name.as_str().cmp(name)).ok()?;
        self.volumes.get(index)
    }
}

/// Files and the tags of backups depend on this form.
impl fmt::Display for DataId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:016x}.{:x}", self.history, self.branch)
    }
}

impl FromStr for DataId {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (history, branch) = text.split_once('.').unwrap_or((text, ""));
        Ok(Self { history: u64::from_str_radix(history, 16)?, branch: u64::from_str_radix(branch, 16)? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_read_as_it_is_written() {
        let id = DataId { history: 0xab, branch: 17 };
        assert_eq!((id.to_string().as_str(), id.to_string().parse()), ("00000000000000ab.11", Ok(id)));
        assert!("ab".parse::<DataId>().is_err());
    }

    #[test]
    fn each_directory_has_one_valid_name() {
        let name = directory_volume("/srv/shop/my data");
        assert!(name.starts_with("directory-mydata-") && crate::validate_volume_name("name", &name).is_ok());
        assert_eq!(name, directory_volume("/srv/./shop/my data/"));
        assert_ne!(name, directory_volume("/srv/blog/my data"));
    }
}
