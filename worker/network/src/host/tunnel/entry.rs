//! A kernel entry that leads to another node, such as a neighbour, route or rule, and its netlink messages.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::ops::RangeInclusive;

use super::{Kind, Number};
use crate::host::links::{CREATE, EXCLUSIVE, REPLACE, ROUTE_PROTOCOL};
use crate::kernel::family::Family;
use crate::kernel::netlink::{Message, rtm};

// Attributes of linux/rtnetlink.h, linux/neighbour.h and linux/fib_rules.h.
/// The message that creates a rule, even if an identical one exists.
pub(super) const CREATE_RULE: (u16, u16) = (rtm::NEW_RULE, CREATE);
pub(super) const FAMILY_BRIDGE: u8 = 7;
/// `NUD_PERMANENT`.
pub(super) const PERMANENT: u16 = 0x80;
/// `NTF_SELF`: an entry of the device itself, not of a bridge that it is in.
const SELF: u8 = 2;
pub(super) const NEIGHBOUR_TO: u16 = 1;
pub(super) const NEIGHBOUR_MAC: u16 = 2;
pub(super) const ROUTE_TO: u16 = 1;
pub(super) const ROUTE_OUT: u16 = 4;
pub(super) const ROUTE_GATEWAY: u16 = 5;
pub(super) const ROUTE_METRICS: u16 = 8;
pub(super) const ROUTE_TABLE: u16 = 15;
/// `RTAX_MTU`.
pub(super) const METRIC_MTU: u16 = 2;
/// `RTNH_F_ONLINK`: the gateway is reachable on the link, even if no address of the link says so.
const ONLINK: u32 = 4;
/// `RT_TABLE_MAIN`.
pub(super) const MAIN: u32 = 254;
pub(super) const RULE_PRIORITY: u16 = 6;
pub(super) const RULE_MARK: u16 = 10;
pub(super) const RULE_TABLE: u16 = 15;
const RULE_MASK: u16 = 16;
pub(super) const RULE_PROTOCOL: u16 = 21;
/// `RTPROT_KERNEL`, the protocol of our rules. systemd-networkd deletes all others whenever it configures a link
/// (`ManageForeignRoutingPolicyRules` in networkd.conf(5)).
pub(super) const OF_KERNEL: u8 = 2;
pub(super) const RULE_GOTO: u16 = 4;
/// `FR_ACT_TO_TBL`, `FR_ACT_GOTO`.
pub(super) const TO_TABLE: u8 = 1;
const GO_ON_AT: u8 = 2;
/// Position of the gate among the host's routing rules: after the local table's rule, before those of users.
/// In IPv6 it is also before the local table's rule; see `local_rule.rs`.
const GATE_PRIORITY: u32 = 115;
const GATE_PRIORITY6: u32 = 0;
/// Position of the nodes' rules: after all others (the rule of the default table is at 32767).
const PEERS_PRIORITY: u32 = 33_000;

/// A kernel entry that leads to another node. Entries are added in the order of these variants and removed in
/// the opposite order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TunnelEntry {
    /// Assigns the hardware address to a node's address inside the tunnel.
    Neighbour(Family, Number),
    /// Sends frames for this hardware address to the node's own address, or into WireGuard. Only on VXLAN links.
    Forward(Number, Ipv4Addr),
    /// In the node's own routing table: sends everything to the node, in packets of at most this many bytes;
    /// 0 means the link's MTU.
    Back(Family, Number, u32),
    /// Sends packets with the node's mark to that table.
    Rule(Family, Number),
    /// Makes packets with our marks skip all rules except those for nodes. All other packets pass only this
    /// one rule, however many nodes there are. Packets marked for a node that has left find no route.
    Gate(Family),
    /// Leads a task's address, or the node's address inside the unencrypted tunnel, to the node, in packets
    /// of at most this many bytes; 0 means the link's MTU.
    Route(IpAddr, Number, u32),
}

impl TunnelEntry {
    /// The message that adds it, replacing an entry with the same key; `index` is the link's.
    pub(crate) fn add(self, kind: Kind, index: u32) -> Message {
        self.message(kind, index, true)
    }

    /// The message that removes exactly this entry, not another one with the same key.
    pub(crate) fn remove(self, kind: Kind, index: u32) -> Message {
        self.message(kind, index, false)
    }

    /// Whether it remains when the tunnel's link is removed.
    pub(crate) fn is_rule(&self) -> bool {
        matches!(self, Self::Rule(..) | Self::Gate(_))
    }

    /// The range of all possible routes to a task's address.
    pub(crate) fn routes_to(address: IpAddr) -> RangeInclusive<Self> {
        Self::Route(address, Number::FIRST, 0)..=Self::Route(address, Number::LAST, u32::MAX)
    }

    /// The entries that it replaces when it is added. In IPv6 the kernel does not keep two routes that differ
    /// only in the MTU, and removing one would remove the other.
    pub(crate) fn same_but_size(&self) -> Option<RangeInclusive<Self>> {
        match *self {
            Self::Back(Family::V6, number, _) => {
                Some(Self::Back(Family::V6, number, 0)..=Self::Back(Family::V6, number, u32::MAX))
            }
            Self::Route(address @ IpAddr::V6(_), number, _) => {
                Some(Self::Route(address, number, 0)..=Self::Route(address, number, u32::MAX))
            }
            _ => None,
        }
    }

    /// The task's address that it leads to.
    pub(crate) fn destination(&self) -> Option<IpAddr> {
        match self {
            // The node's own address inside the tunnel does not belong to a task.
            Self::Route(address, number, _) if *address != number.hop() => Some(*address),
            _ => None,
        }
    }

    fn message(self, kind: Kind, index: u32, add: bool) -> Message {
        match self {
            Self::Neighbour(family, number) => {
                neighbour((kind, index), number, (family.number(), number.hop_in(family)), add)
            }
            Self::Forward(number, address) => {
                neighbour((kind, index), number, (FAMILY_BRIDGE, address.into()), add)
            }
            Self::Back(family, number, mtu) => {
                route(kind, index, number, mtu, Destination::everything(family), add)
            }
            Self::Rule(family, number) => rule(kind, family, number, add),
            Self::Gate(family) => gate(kind, family, add),
            Self::Route(address, number, mtu) => {
                route(kind, index, number, mtu, Destination::one(address), add)
            }
        }
    }
}

impl fmt::Display for TunnelEntry {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ip = |family: &Family| if *family == Family::V4 { "IPv4" } else { "IPv6" };
        match self {
            Self::Neighbour(family, node) => {
                write!(out, "the {} neighbour entry of node {}", ip(family), node.value())
            }
            Self::Forward(_, address) => write!(out, "the forwarding entry for the node at {address}"),
            Self::Back(family, node, _) => {
                write!(out, "the {} route for replies to node {}", ip(family), node.value())
            }
            Self::Rule(family, node) => {
                write!(out, "the {} routing rule for replies to node {}", ip(family), node.value())
            }
            Self::Gate(family) => write!(out, "the first {} routing rule for replies", ip(family)),
            Self::Route(address, ..) => write!(out, "the route to {address}"),
        }
    }
}

/// The destination of a route.
#[derive(Clone, Copy)]
struct Destination {
    family: Family,
    /// A single address; none for everything.
    only: Option<IpAddr>,
}

impl Destination {
    fn everything(family: Family) -> Self {
        Self { family, only: None }
    }

    fn one(address: IpAddr) -> Self {
        Self { family: Family::of(address), only: Some(address) }
    }
}

/// Builds `struct ndmsg` with its attributes. In the bridge family the entry forwards frames for the hardware
/// address.
fn neighbour((link, index): (Kind, u32), number: Number, (family, to): (u8, IpAddr), add: bool) -> Message {
    let own = if family == FAMILY_BRIDGE { SELF } else { 0 };
    let mut header = [family, 0, 0, 0, 0, 0, 0, 0, 0, 0, own, 0];
    header[4..8].copy_from_slice(&index.to_ne_bytes());
    header[8..10].copy_from_slice(&PERMANENT.to_ne_bytes());
    let action = format!("change how node {} is reached at {to}", number.value());
    let (kind, flags) = if add { (rtm::NEW_NEIGHBOUR, CREATE | REPLACE) } else { (rtm::DELETE_NEIGHBOUR, 0) };
    let mut message = Message::new(kind, flags, &header, action);
    message.address(NEIGHBOUR_TO, to).bytes(NEIGHBOUR_MAC, &number.mac(link));
    message
}

/// Builds `struct rtmsg` with its attributes, universal scope, unicast: for one address in the main table, or
/// for everything in the node's own table.
fn route(
    link: Kind,
    index: u32,
    number: Number,
    mtu: u32,
    Destination { family, only }: Destination,
    add: bool,
) -> Message {
    let (bits, table) = if only.is_some() { (family.bits(), MAIN) } else { (0, number.table(link)) };
    let mut header = [family.number(), bits, 0, 0, 0, ROUTE_PROTOCOL, 0, 1, 0, 0, 0, 0];
    if family == Family::V4 {
        header[8..12].copy_from_slice(&ONLINK.to_ne_bytes());
    }
    let shown = only.map_or_else(|| "what goes back".into(), |address| address.to_string());
    let action = format!("change the route by {} to node {} for {shown}", link.name(), number.value());
    let (kind, flags) = if add { (rtm::NEW_ROUTE, CREATE | REPLACE) } else { (rtm::DELETE_ROUTE, 0) };
    let mut message = Message::new(kind, flags, &header, action);
    if let Some(address) = only {
        message.address(ROUTE_TO, address);
    }
    message.address(ROUTE_GATEWAY, number.hop_in(family)).ne32(ROUTE_OUT, index).ne32(ROUTE_TABLE, table);
    // Also when a route is removed: a route that differs only in the MTU may have replaced it.
    if mtu != 0 || !add {
        message.nest(ROUTE_METRICS, |metrics| {
            metrics.ne32(METRIC_MTU, mtu);
        });
    }
    message
}

/// Builds `struct fib_rule_hdr` with its attributes.
fn any_rule(family: Family, action: u8, priority: u32, add: bool) -> Message {
    let header = [family.number(), 0, 0, 0, 0, 0, 0, action, 0, 0, 0, 0];
    let (kind, flags) = if add { (rtm::NEW_RULE, CREATE | EXCLUSIVE) } else { (rtm::DELETE_RULE, 0) };
    let mut message = Message::new(kind, flags, &header, "change the rule for what goes back");
    message.ne32(RULE_PRIORITY, priority);
    // Without a protocol, a deletion also finds the rules of earlier versions, which have that of our routes.
    if add {
        message.bytes(RULE_PROTOCOL, &[OF_KERNEL]);
    }
    message
}

fn rule(link: Kind, family: Family, number: Number, add: bool) -> Message {
    let mut message = any_rule(family, TO_TABLE, PEERS_PRIORITY, add);
    message.action = format!("change the rule for what goes back to node {}", number.value());
    message.ne32(RULE_MARK, number.mark(link)).ne32(RULE_MASK, u32::MAX);
    message.ne32(RULE_TABLE, number.table(link));
    message
}

fn gate(link: Kind, family: Family, add: bool) -> Message {
    let priority = if family == Family::V4 { GATE_PRIORITY } else { GATE_PRIORITY6 };
    let mut message = any_rule(family, GO_ON_AT, priority, add);
    let [first, second] = link.mark_prefix();
    message.ne32(RULE_MARK, u32::from_ne_bytes([first, second, 0, 0]));
    message.ne32(RULE_MASK, u32::from_ne_bytes([255, 255, 0, 0])).ne32(RULE_GOTO, PEERS_PRIORITY);
    message
}
