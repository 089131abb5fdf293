//! A node of the swarm: its settings, what it reports about itself, and its state.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use crate::{
    GenericResource, HostRanges, Labels, Meta, NodeCertificate, NodeData, NodeId, NodeMessage, NodeSpec,
    Peer, Subnet, Timestamp, TunnelKey,
};

/// One host of the swarm.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Node {
    /// Its id, also the common name of its certificate.
    pub id: NodeId,
    pub meta: Meta,
    /// The settings from the operator.
    pub spec: NodeSpec,
    /// Its current role.
    pub role: NodeRole,
    /// What the node reports about itself.
    pub description: NodeDescription,
    /// Its state as managers see it.
    pub status: NodeStatus,
    /// Its Raft membership, if it is a manager.
    pub manager: Option<ManagerStatus>,
    /// SHA-256 of the public key in its certificate, 64 hex digits. It identifies the node when it returns
    /// with an expired certificate.
    pub key_digest: String,
    /// What the node last reported about its certificate; none until then.
    pub certificate: Option<NodeCertificate>,
    /// Its number in the tunnel between nodes, unique in the swarm; 0 until one is allocated.
    pub number: u16,
}

impl Node {
    /// While any node has this label, the swarm keeps its data format, so that the older version can come back. It is a
    /// label because that version must be able to store it.
    pub const UPGRADE_LABEL: &str = "skep.upgrade";
    /// Marks a node that `skep node add` has made a worker by default, and may promote later. A change of its role removes the label.
    pub const PROMOTABLE_LABEL: &str = "skep.promotable";
    /// While any node has this label with the value `true`, no other manager builds images.
    pub const BUILDER_LABEL: &str = "skep.builder";

    /// Whether its daemon has announced a restart, and is not back yet.
    pub fn is_restarting(&self) -> bool {
        self.status.state == NodeState::Unknown && self.status.message == NodeMessage::Restarting
    }

    /// The node as other nodes know it; none if they cannot reach its tasks.
    pub fn as_peer(&self) -> Option<Peer> {
        let address = self.data_path()?;
        let NodeDescription { tunnel_key: key, ipv6, vxlan_in_wireguard, .. } = self.description;
        if self.number == 0 {
            return None;
        }
        Some(Peer { node: self.id, number: self.number, address, key, ipv6, vxlan_in_wireguard })
    }

    /// Whether it keeps its tasks: it is not down, drained or shutting down.
    #[must_use]
    pub fn keeps_tasks(&self) -> bool {
        self.status.state != NodeState::Down && !self.is_draining()
    }

    /// Whether it is drained or shutting down, and can still run its tasks until others take over.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        self.status.state != NodeState::Down
            && (self.status.shutting_down || self.spec.availability == crate::Availability::Drain)
    }

    /// The address at which other nodes reach its end of the tunnel: its data path address, or else the
    /// address that it connects from. None if no address usable by other nodes is known.
    #[must_use]
    pub fn data_path(&self) -> Option<Ipv4Addr> {
        let text = match self.description.data_path_address.as_str() {
            "" => &self.status.address,
            configured => configured,
        };
        let address: Ipv4Addr = text.parse().ok()?;
        (!address.is_loopback() && !address.is_unspecified()).then_some(address)
    }

    /// The addresses at which other nodes reach it. Some may be listed twice.
    pub fn contact_addresses(&self) -> impl Iterator<Item = Ipv4Addr> + use<> {
        let advertised =
            self.manager.as_ref().and_then(|manager| manager.address.parse::<SocketAddrV4>().ok());
        let all = [self.status.address.parse().ok(), self.data_path(), advertised.map(|socket| *socket.ip())];
        all.into_iter().flatten().filter(|address| !address.is_loopback())
    }

    /// Every address and route that it is known to have. Some may be listed twice.
    pub fn ranges(&self) -> impl Iterator<Item = Subnet> + '_ {
        let reported = self.description.ranges.iter().flat_map(HostRanges::all);
        reported.chain(self.contact_addresses().map(Subnet::single))
    }

    /// The node as a worker, with the desired role set to worker as well.
    #[must_use]
    pub fn into_worker(mut self) -> Self {
        self.spec.role = NodeRole::Worker;
        Self { role: NodeRole::Worker, manager: None, ..self }
    }

    /// Whether the node may be running: it is neither down nor disconnected.
    #[must_use]
    pub fn may_be_up(&self) -> bool {
        matches!(self.status.state, NodeState::Ready | NodeState::Unknown)
    }

    /// Whether it has reported a volume of this name.
    pub fn has_volume(&self, name: &str) -> bool {
        self.description.volumes.binary_search_by(|listed| listed.as_str().cmp(name)).is_ok()
    }

    /// What it has reported about that volume.
    pub fn volume(&self, name: &str) -> Option<&crate::NodeVolume> {
        self.description.data.as_ref()?.volume(name)
    }

    /// See [`NodeData::copies`].
    pub fn held_copies(&self) -> &[crate::HeldCopy] {
        self.description.data.as_ref().map_or(&[], |data| &data.copies)
    }

    /// Whether a caller with this host id is known not to be its host.
    #[must_use]
    pub fn is_other_host(&self, host_id: u64) -> bool {
        host_id != 0 && self.description.host_id != 0 && host_id != self.description.host_id
    }

    /// Whether it is the manager with this Raft id.
    #[must_use]
    pub fn is_member(&self, raft_id: u64) -> bool {
        self.manager.as_ref().is_some_and(|manager| manager.raft_id == raft_id)
    }
}

/// The role of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum NodeRole {
    /// It runs tasks.
    #[default]
    Worker,
    /// It also keeps the cluster's state.
    Manager,
}

impl fmt::Display for NodeRole {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Worker => "worker",
            Self::Manager => "manager",
        })
    }
}

/// What a node reports about itself.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct NodeDescription {
    /// Its host name.
    pub hostname: String,
    /// Its machine type as the kernel names it, e.g. `x86_64`.
    pub architecture: String,
    /// Its operating system, `linux`.
    pub os: String,
    /// Its CPUs, in billionths of a CPU.
    pub nano_cpus: u64,
    /// Its memory in bytes.
    pub memory_bytes: u64,
    pub engine_version: String,
    /// The labels set when its daemon was started.
    pub engine_labels: Labels,
    /// Its current public key for encrypted networks; none if it does not support them.
    pub tunnel_key: Option<TunnelKey>,
    /// Whether it reads VXLAN inside WireGuard, which is all that a node with the kernel's WireGuard can send.
    pub vxlan_in_wireguard: bool,
    /// The IPv4 address of its end of the tunnel. Empty means the address that the node connects from.
    pub data_path_address: String,
    /// Whether its containers have IPv6.
    pub ipv6: bool,
    /// Its generic resources, as named by the operator.
    pub generic: Vec<GenericResource>,
    /// Its named volumes, sorted by name. Tasks that mount one are placed where it is.
    pub volumes: Vec<String>,
    /// What they hold; none until the node has reported that.
    pub data: Option<NodeData>,
    /// Whether its disk has no room for another container.
    pub disk_full: bool,
    /// Why its last small write has failed or not ended, although its disk has room; empty if it has succeeded.
    pub disk_fault: String,
    /// The addresses and routes of its host; none if it has not reported them.
    pub ranges: Option<HostRanges>,
    /// Tells its host from a copy of that host; 0 if unknown.
    pub host_id: u64,
}

impl NodeDescription {
    /// Whether its disk is neither full nor broken.
    pub fn can_write(&self) -> bool {
        !self.disk_full && self.disk_fault.is_empty()
    }

    /// Notes that it has no volume of this name any more. Returns what was known of it.
    pub fn remove_volume(&mut self, name: &str) -> Option<crate::NodeVolume> {
        self.volumes.retain(|listed| listed != name);
        self.data.as_mut()?.volumes.extract_if(.., |listed| listed.name == name).next()
    }

    pub fn put_volume(&mut self, volume: crate::NodeVolume) {
        self.remove_volume(&volume.name);
        self.volumes
            .insert(self.volumes.partition_point(|listed| *listed < volume.name), volume.name.clone());
        if let Some(data) = &mut self.data {
            data.volumes.insert(data.volumes.partition_point(|listed| listed.name < volume.name), volume);
        }
    }
}

/// The state of a node.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct NodeStatus {
    pub state: NodeState,
    /// The reason for the state, for users.
    pub message: NodeMessage,
    /// The address from which it last connected.
    pub address: String,
    /// When it entered this state.
    pub since: Timestamp,
    /// How far its clock was ahead of the leader's when it last connected, in milliseconds. Negative if it
    /// was behind; 0 if the difference is too small to be reported.
    pub clock_ahead_ms: i64,
    /// Whether no other node reaches it through the tunnel. It then gets no new tasks with networks or ports.
    pub unreachable: bool,
    /// Whether an operator drained it under 0.6.0 or earlier while it was down. It is only stored: that gives up no data.
    pub given_up: bool,
    /// Whether it has been silent for so long that its tasks with a lease have surely ended. Ends when it is back.
    pub lease_expired: bool,
    /// Whether its host is about to stop. It counts as down once its tasks have moved.
    pub shutting_down: bool,
    /// Whether it is a manager that the leader cannot replicate to.
    pub raft_unreachable: bool,
    /// The last few other hosts that have claimed to be this node.
    pub clones: Vec<ClonedHost>,
}

/// A host that was refused because it has the key of a node on another host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ClonedHost {
    pub host_id: u64,
    pub hostname: String,
    pub address: String,
    /// Its last attempt, to within a minute.
    pub tried_at: Timestamp,
    /// Whether the original was heard after its first attempt. Otherwise the node may just have moved.
    pub confirmed: bool,
}

impl NodeStatus {
    /// Converts a time that the node has just reported to the leader's clock, which shows `now`.
    ///
    /// The node's clock may have been set since it connected. So nothing is subtracted if it was ahead: the
    /// time is then at most `now`, which is right for a fresh report with either clock.
    #[must_use]
    pub fn leader_time(&self, at: Timestamp, now: Timestamp) -> Timestamp {
        let behind = Duration::from_millis(self.clock_ahead_ms.min(0).unsigned_abs());
        at.plus(behind).min(now)
    }
}

/// The states of a node as managers see it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum NodeState {
    /// The leader is new and has not heard from the node yet.
    #[default]
    Unknown,
    /// It missed its heartbeats.
    Down,
    /// It is connected.
    Ready,
    /// It announced that it is leaving.
    Disconnected,
}

impl fmt::Display for NodeState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Unknown => "unknown",
            Self::Down => "down",
            Self::Ready => "ready",
            Self::Disconnected => "disconnected",
        })
    }
}

/// A manager's membership in Raft.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ManagerStatus {
    /// Its Raft id. Ids are never reused after a manager leaves.
    pub raft_id: u64,
    /// Where other members reach it, `address:port`.
    pub address: String,
}
