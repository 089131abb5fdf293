//! The record of where a slot of a service has the data of a named volume.

use crate::{DataId, Meta, NodeId, TaskId, Timestamp, VolumeId};

/// Says which node holds a volume's data for one slot of a service, and which task wrote it last. It outlives tasks
/// and services, as the data does.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Volume {
    /// Its id, which follows from service, slot and name ([`Self::id_of`]).
    pub id: VolumeId,
    pub meta: Meta,
    /// The volume's name on the node, with templates filled in.
    pub name: String,
    /// The service's name. A service that is removed and deployed again has another id.
    pub service: String,
    /// The slot, from 1; 0 for a global service.
    pub slot: u32,
    /// The node with the data. It may have been removed. See also [`Self::is_given_up`].
    pub node: NodeId,
    /// That node's hostname.
    pub hostname: String,
    /// The last task that was given the volume.
    pub task: TaskId,
    /// When it was given the volume. See also [`Self::is_left_behind`].
    pub since: Timestamp,
    /// The data that the slot left behind when it last changed nodes.
    pub left: Option<LeftCopy>,
    /// The data that the slot is bound to.
    pub data: DataId,
    /// As in [`crate::NodeVolume::directory`].
    pub directory: String,
    /// The path in the container, if the volume is anonymous.
    pub target: String,
    /// The image of the last release that has worked with the data; empty if none has. A service that is deployed again after
    /// its removal keeps it.
    pub image: String,
    /// The stack whose file has named `directory`, or has been the first to declare the volume and write to it. Empty for the services of
    /// other stacks, and if it is not known.
    pub stack: String,
    /// What that stack's file calls `directory`, such as `./data` or `/srv/pg`. Empty if an older client has deployed it. For a plain volume, see
    /// [`Self::subpaths`].
    pub path_in_file: String,
}

/// A copy of a volume that its slot does not use any more.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct LeftCopy {
    /// The hostname of the node with that copy.
    pub hostname: String,
    /// When the slot left it.
    pub at: Timestamp,
    /// Whether the new node had a volume of this name. Otherwise the slot started with an empty one.
    pub found_another: bool,
}

impl Volume {
    /// The id of the record for this volume in this slot. Stored records depend on the result.
    pub fn id_of(service: &str, slot: u32, name: &str) -> VolumeId {
        // Names have no NUL byte.
        let bytes = slot.to_be_bytes().into_iter().chain(service.bytes()).chain([0]).chain(name.bytes());
        VolumeId::new(crate::base::hashed(bytes))
    }

    /// The same for a global service, which has a record on each node.
    pub fn global_id_of(service: &str, node: NodeId, name: &str) -> VolumeId {
        Self::id_of(service, 0, &format!("{node}/{name}"))
    }

    /// Whether it is the record of a global service. It describes data like any other, but binds no slot.
    pub fn is_global(&self) -> bool {
        self.slot == 0
    }

    /// The record of a directory whose data a user has given up. It stays until the slot has a node, which then creates the
    /// directory.
    #[must_use]
    pub fn given_up(&self) -> Self {
        Self { node: NodeId::new(0), data: DataId::UNKNOWN, ..self.clone() }
    }

    pub fn is_given_up(&self) -> bool {
        self.node == NodeId::new(0)
    }

    /// Whether its service went on without this data. That outlasts the service.
    pub fn is_left_behind(&self) -> bool {
        self.since == Timestamp::NEVER
    }

    /// The parts of a plain volume that its service has mounted to write there. None if it has mounted the whole.
    pub fn subpaths(&self) -> impl Iterator<Item = &str> {
        if self.directory.is_empty() { self.path_in_file.lines() } else { "".lines() }
    }

    /// Where users know the data to be.
    pub fn place(&self) -> String {
        match (self.target.as_str(), self.directory.as_str()) {
            ("", "") => format!("volume {}", self.name),
            ("", directory) => directory.to_owned(),
            (target, _) => format!("its anonymous volume at {target}"),
        }
    }

    /// The command with which a user lets the slot go on without this data.
    pub fn command_to_give_up(&self) -> String {
        Self::command_to_give_up_on(&self.hostname, &self.name)
    }

    /// The same for the volume with this name on this host.
    pub fn command_to_give_up_on(host: &str, name: &str) -> String {
        format!("skep volume rm --force --node {host} {name}")
    }

    /// Its service and slot, like `shop_db.1`.
    pub fn user_name(&self) -> String {
        if self.is_global() { self.service.clone() } else { format!("{}.{}", self.service, self.slot) }
    }

    /// The name that the service mounts. The volume has another if it was set aside.
    pub fn mounted_name(&self) -> &str {
        // The record's id still follows from the original name.
        match self.name.rsplit_once(crate::VolumeOperation::KEPT) {
            Some((original, _)) if self.id == Self::id_of(&self.service, self.slot, original) => original,
            _ => &self.name,
        }
    }

    /// Tells users that the slot runs without its latest data; none if it never changed nodes.
    pub fn warning(&self) -> Option<String> {
        let Self { name, service, slot, hostname, .. } = self;
        let left = self.left.as_ref()?;
        if left.found_another && left.hostname == *hostname && !self.directory.is_empty() {
            let directory = &self.directory;
            return Some(format!(
                "{service}.{slot} no longer has its data, unless you have copied it: {directory} on {hostname} was replaced"
            ));
        }
        if left.hostname != *hostname && !self.directory.is_empty() {
            return Some(format!(
                "{service}.{slot} started on {hostname}, and what it has written to {} stays on {}",
                self.directory, left.hostname
            ));
        }
        if !self.directory.is_empty() {
            return Some(format!(
                "{service}.{slot} started on what {hostname} had in {}, after its data was given up",
                self.directory
            ));
        }
        let what = if left.found_another { "another copy of" } else { "an empty" };
        Some(format!(
            "{service}.{slot} started on {hostname} with {what} volume {name}; the data that was written last is on {}",
            left.hostname
        ))
    }
}
