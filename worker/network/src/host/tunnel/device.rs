//! This node's end of a link to other nodes: creates it and reads it from the kernel.

use nix::errno::Errno;

use super::{ExistingLink, Kind, Number, OuterAddress};
use crate::host::links::{
    CREATE, EXCLUSIVE, UP, delete, hidden_address, link_header, loopback_route, set_link, without_own_ipv6,
};
use crate::kernel::netlink::{Message, NetlinkSocket, first_attribute, read_u32, rtm, text};
use crate::kernel::sysctl::source_check_of_tunnel;
use crate::wireguard::{Tap, Underlay};
use crate::{NetworkError, Result};

/// The VXLAN network identifier of all our tunnels ("skp"); 24 bits.
pub(crate) const VNI: u32 = 0x0073_6b70;
/// The kernel's names for the types of links.
const VXLAN: &str = "vxlan";
const TUN: &str = "tun";

// Attributes of linux/if_link.h: IFLA_*, IFLA_INFO_*, IFLA_VXLAN_*.
const ADDRESS: u16 = 1;
pub(crate) const IFNAME: u16 = 3;
const MTU: u16 = 4;
pub(crate) const LINKINFO: u16 = 18;
const AF_SPEC: u16 = 26;
pub(super) const GROUP: u16 = 27;
pub(crate) const INFO_KIND: u16 = 1;
const INFO_DATA: u16 = 2;
const VXLAN_ID: u16 = 1;
const VXLAN_LOCAL: u16 = 4;
const VXLAN_LEARNING: u16 = 7;
const VXLAN_PORT: u16 = 15;
const VXLAN_DF: u16 = 29;
/// `VXLAN_DF_INHERIT`: if the inner packet must not be fragmented, neither must the outer one, so that probes
/// find the path MTU.
const AS_INSIDE: u8 = 2;
// IFLA_TUN_TYPE of linux/if_link.h, and IFF_TAP of linux/if_tun.h.
const TUN_TYPE: u16 = 3;
const TAP: u8 = 2;

/// This node's end of a link to other nodes. It does not depend on the other ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Device {
    pub(crate) kind: Kind,
    pub(crate) number: Number,
    /// Its address among the hosts, or inside the kernel's WireGuard; none for a TAP link, which our own process reads.
    pub(crate) outer: Option<OuterAddress>,
    /// MTU for inner packets, in bytes.
    pub(crate) mtu: u32,
}

impl Device {
    pub(crate) fn name(&self) -> &'static str {
        match (self.kind, self.outer) {
            (Kind::Encrypted, Some(_)) => Kind::ON_KERNEL_WIREGUARD,
            (kind, _) => kind.name(),
        }
    }

    /// Creates the link, brings it up and returns its index. If it cannot be brought up, for example because
    /// another program uses the port, it is removed again. `underlay` is where its socket is, if not on the host.
    pub(crate) fn make(&self, socket: &mut NetlinkSocket, underlay: Option<&mut Underlay>) -> Result<u32> {
        let name = self.name();
        match (self.outer, underlay) {
            (Some(outer), Some(underlay)) => underlay.make_on_host(self.vxlan(outer))?,
            (Some(outer), None) => socket.all(&[self.vxlan(outer)], &[])?,
            (None, _) => self.make_tap(socket)?,
        }
        let missing = NetworkError::Answer { action: format!("find the link {name}") };
        let index = ExistingLink::look(socket, self.kind, name)?.ok_or(missing)?.index;
        // A kernel without IPv6 refuses this, but does not create such addresses either.
        socket.each(&[without_own_ipv6(index)])?;
        // On a link without any address, the kernel's loose source check works like the strict one.
        let ready = [hidden_address(index, self.number.hop()), up_as_tunnel(index)];
        if let Err(error) = socket.all(&ready, &[]) {
            socket.all(&[delete(index)], &[Errno::ENODEV])?;
            return Err(error);
        }
        Ok(index)
    }

    /// Adds the address under which other nodes see the host, and the route that accepts replies to ::1.
    pub(super) fn ready_for_ipv6(&self, index: u32) -> [Message; 2] {
        [hidden_address(index, self.number.shown6()), loopback_route(index)]
    }

    fn vxlan(&self, outer: OuterAddress) -> Message {
        let mut message = self.message(CREATE | EXCLUSIVE);
        message.nest(LINKINFO, |info| {
            info.text(INFO_KIND, VXLAN).nest(INFO_DATA, |data| {
                data.ne32(VXLAN_ID, VNI).address(VXLAN_LOCAL, outer.address);
                // Managers say which node is where; the addresses in packets are not trusted.
                data.bytes(VXLAN_LEARNING, &[0]).bytes(VXLAN_PORT, &outer.port.to_be_bytes());
                data.bytes(VXLAN_DF, &[AS_INSIDE]);
            });
        });
        message
    }

    /// A tap link is created by opening it. It stays, with its settings, when it is closed.
    fn make_tap(&self, socket: &mut NetlinkSocket) -> Result<()> {
        Tap::open(self.kind.name())?.stay()?;
        socket.all(&[self.message(0)], &[])
    }

    /// The settings that both links have.
    fn message(&self, flags: u16) -> Message {
        let name = self.name();
        let action = format!("make the link {name} to other nodes");
        let mut message = Message::new(rtm::NEW_LINK, flags, &link_header(0, 0, 0), action);
        message.text(IFNAME, name).bytes(ADDRESS, &self.number.mac(self.kind));
        message.ne32(MTU, self.mtu).ne32(GROUP, self.kind.group());
        message
    }

    /// Reads it from a link's attributes; none if the link was not created like ours.
    pub(super) fn read(kind: Kind, attributes: &[u8]) -> Option<Self> {
        let info = first_attribute(attributes, LINKINFO)?;
        let data = first_attribute(info, INFO_DATA)?;
        let made = first_attribute(info, INFO_KIND).map(text)?;
        let is_tap = kind == Kind::Encrypted && made == TUN && first_attribute(data, TUN_TYPE)? == [TAP];
        let outer = if is_tap { None } else { Some(outer(data).filter(|_| made == VXLAN)?) };
        Some(Self {
            kind,
            number: Number::of_mac(kind, first_attribute(attributes, ADDRESS)?)?,
            outer,
            mtu: first_attribute(attributes, MTU).and_then(|value| read_u32(value, 0))?,
        })
    }
}

/// Reads the outer address from a VXLAN link's own attributes; none if it is not our link.
fn outer(data: &[u8]) -> Option<OuterAddress> {
    let vni = first_attribute(data, VXLAN_ID).and_then(|value| read_u32(value, 0))?;
    let as_ours =
        first_attribute(data, VXLAN_LEARNING)? == [0] && first_attribute(data, VXLAN_DF)? == [AS_INSIDE];
    if vni != VNI || !as_ours {
        return None;
    }
    // The kernel leaves the attribute out if the address is 0.0.0.0.
    let local: [u8; 4] = first_attribute(data, VXLAN_LOCAL).unwrap_or(&[0; 4]).try_into().ok()?;
    let port: [u8; 2] = first_attribute(data, VXLAN_PORT)?.try_into().ok()?;
    Some(OuterAddress { address: local.into(), port: u16::from_be_bytes(port) })
}

/// Brings the link up. Packets from it may have any source address. 127.0.0.1 may be used as a source on it
/// until it is translated.
fn up_as_tunnel(index: u32) -> Message {
    let mut message = set_link(index, UP, "bring the tunnel's link up");
    message.nest(AF_SPEC, |families| {
        // AF_INET.
        families.nest(2, |inner| {
            // IFLA_INET_CONF: IPV4_DEVCONF_ROUTE_LOCALNET, _SEND_REDIRECTS, _RP_FILTER of linux/ip.h.
            inner.nest(1, |conf| {
                conf.ne32(26, 1).ne32(6, 0).ne32(8, source_check_of_tunnel());
            });
        });
    });
    message
}
