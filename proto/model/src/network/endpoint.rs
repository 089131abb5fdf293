//! The endpoint table: what a node's network must know to reach services.
//!
//! Managers compute it from the store in Raft order and send it to each node in its dispatcher session: first
//! the complete table, then only the differences.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;
use std::sync::Arc;

use crate::{Invalid, NetworkId, NodeId, Protocol, ServiceId, Subnet6, TaskId, TunnelKey};

/// Everything that one node's network must know about services at one version of the store. With `partial`
/// set, only what changed since the previous table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct EndpointTable {
    /// The store version that the table was computed from. It only grows.
    pub version: u64,
    /// The networks that the node is on.
    pub networks: Vec<EndpointNetwork>,
    /// The services that are on these networks or publish ports.
    pub services: Vec<EndpointService>,
    /// This node as other nodes reach it; none if it has no tunnel to them.
    pub own: Option<Peer>,
    /// The other nodes.
    pub peers: Vec<Peer>,
    /// The UDP port of every node's tunnel; zero means [`crate::limits::TUNNEL_PORT_DEFAULT`].
    pub tunnel_port: u16,
    /// True if the table lists only changes: anything neither listed nor gone stays as it was. `own` and
    /// `tunnel_port` are always set.
    pub partial: bool,
    /// With `partial`: networks that the node no longer needs.
    pub networks_gone: Vec<NetworkId>,
    /// With `partial`: services that were removed or no longer concern the node.
    pub services_gone: Vec<ServiceId>,
    /// With `partial`: nodes that left or can no longer be reached.
    pub peers_gone: Vec<NodeId>,
}

/// The tunnel endpoint of another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Peer {
    pub node: NodeId,
    /// The node's number, from 1 to [`crate::limits::PEER_NUMBER_MAX`], unique within the swarm at any one
    /// time.
    pub number: u16,
    /// The address at which the node receives tunnel traffic and from which it sends.
    pub address: Ipv4Addr,
    /// Its public key for encrypted networks; none until the node has reported one to managers.
    pub key: Option<TunnelKey>,
    /// Whether its containers have IPv6. If not, other nodes send it no IPv6 traffic.
    pub ipv6: bool,
    /// As in [`crate::NodeDescription::vxlan_in_wireguard`].
    pub vxlan_in_wireguard: bool,
}

/// A network as a node's network code sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct EndpointNetwork {
    /// The network.
    pub id: NetworkId,
    /// Its name, e.g. `shop_default`.
    pub name: String,
    /// The IPv4 subnet that the addresses of tasks and VIPs come from.
    pub subnet: Subnet,
    /// The IPv6 subnet, see [`Subnet6::derive`]; none without IPv6.
    pub subnet6: Option<Subnet6>,
    /// True if containers on it cannot reach outside.
    pub internal: bool,
    /// True if traffic to other nodes must be encrypted; it is dropped if that is not possible.
    pub encrypted: bool,
}

/// An IPv4 subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Subnet {
    /// The first address, with all host bits zero.
    pub address: Ipv4Addr,
    /// Length of the network prefix in bits, 0 to 32.
    pub prefix_bits: u8,
}

impl Subnet {
    /// The subnet that has only this address.
    pub fn single(address: Ipv4Addr) -> Self {
        Self { address, prefix_bits: 32 }
    }

    /// The subnet around this one whose prefix has at most this many bits, with all host bits zero.
    #[must_use]
    pub fn widened(self, prefix_bits: u8) -> Self {
        let wide = Self { prefix_bits: self.prefix_bits.min(prefix_bits), ..self };
        Self { address: Ipv4Addr::from_bits(self.address.to_bits() & wide.mask()), ..wide }
    }

    /// Whether it begins outside the ranges of private networks, those of carriers and VPNs (RFC 6598) included.
    pub fn is_public(self) -> bool {
        let shared = Self { address: Ipv4Addr::new(100, 64, 0, 0), prefix_bits: 10 };
        let first = self.address;
        !(first.is_private() || first.is_loopback() || first.is_link_local() || shared.contains(first))
    }

    /// The netmask.
    pub fn mask(self) -> u32 {
        u32::MAX.checked_shl(32 - u32::from(self.prefix_bits.min(32))).unwrap_or(0)
    }

    /// Whether the subnet contains the address.
    pub fn contains(self, address: Ipv4Addr) -> bool {
        address.to_bits() & self.mask() == self.address.to_bits() & self.mask()
    }

    /// Whether the two subnets share an address.
    pub fn overlaps(self, other: Self) -> bool {
        self.contains(other.address) || other.contains(self.address)
    }

    /// Whether `address` has host bits set, so that it is not the subnet's first address.
    pub fn host_bits_set(self) -> bool {
        self.address.to_bits() & !self.mask() != 0
    }

    /// The address with this host part; none if the part does not fit or gives the network or broadcast
    /// address.
    pub fn host(self, part: u32) -> Option<Ipv4Addr> {
        let usable = part != 0 && part < !self.mask();
        usable.then(|| Ipv4Addr::from_bits((self.address.to_bits() & self.mask()) | part))
    }

    /// Its last address.
    pub fn last(self) -> Ipv4Addr {
        Ipv4Addr::from_bits(self.address.to_bits() | !self.mask())
    }

    /// The largest host part that [`Self::host`] accepts; the smallest is 1.
    pub fn hosts(self) -> u32 {
        (!self.mask()).saturating_sub(1)
    }
}

impl FromStr for Subnet {
    type Err = Invalid;

    /// Reads `10.0.0.0/8`.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let wrong = || Invalid::new("subnet", format!("'{text}' is not a subnet like 10.0.0.0/8"));
        let (address, bits) = text.split_once('/').ok_or_else(wrong)?;
        let subnet = Self {
            address: address.parse().map_err(|_| wrong())?,
            prefix_bits: bits.parse().map_err(|_| wrong())?,
        };
        if subnet.prefix_bits > 32 { Err(wrong()) } else { Ok(subnet) }
    }
}

impl fmt::Display for Subnet {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/{}", self.address, self.prefix_bits)
    }
}

/// One service as DNS and the load balancer see it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct EndpointService {
    /// The service.
    pub id: ServiceId,
    /// Its full name, e.g. `shop_front`.
    pub name: String,
    /// Its address and names on each of its networks.
    pub vips: Vec<Vip>,
    /// Ports published on every node's ingress.
    pub published: Vec<PublishedPort>,
    /// Its tasks that can receive traffic or be looked up by name.
    pub backends: Vec<Backend>,
    /// True if all connections from one client address go to the same task while the set of tasks stays the
    /// same. Otherwise each new connection goes to the next task.
    pub by_source: bool,
    /// True if connections go to tasks on the node where they arrive, if it has any.
    pub prefer_local: bool,
    /// Each of these, followed by a slot, is a name of the backends in that slot.
    pub slot_prefixes: Vec<String>,
}

/// A service's virtual address and names on one network.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Vip {
    pub network: NetworkId,
    /// The virtual address; none in endpoint mode `dnsrr`.
    pub address: Option<Ipv4Addr>,
    /// Additional names, valid on this network only, e.g. `front`.
    pub aliases: Vec<String>,
}

/// A port on every node that forwards to a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct PublishedPort {
    /// The transport protocol.
    pub protocol: Protocol,
    /// The port on the node, 1 to 65535.
    pub published: u16,
    /// The port in the task, 1 to 65535.
    pub target: u16,
    /// Publish only on this address of the node; none means on all addresses.
    pub address: Option<IpAddr>,
}

impl EndpointService {
    /// The backends that are ready, or else those on standby.
    pub fn serving(&self) -> impl Iterator<Item = &Backend> {
        let has_ready = self.backends.iter().any(|backend| backend.ready);
        self.backends.iter().filter(move |backend| if has_ready { backend.ready } else { backend.standby })
    }
}

/// One task of a service, as a target for connections and DNS. Copies share its parts, because a node copies all
/// backends of a service when one changes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Backend {
    pub task: TaskId,
    /// The name shown to users, e.g. `shop_front.2`.
    pub name: Arc<str>,
    /// The node it runs on.
    pub node: NodeId,
    /// Its address on each network it is on, the ingress network included.
    pub addresses: Arc<[(NetworkId, Ipv4Addr)]>,
    /// True if it may receive new connections.
    pub ready: bool,
    /// True if managers have lost its node. It gets connections from the nodes that still reach it, while no backend is ready.
    /// Together with `ready`, it marks the successor of such a task that is still starting, and so comes after it.
    pub standby: bool,
}
