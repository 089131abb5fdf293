//! Picks the kernel's announcements that may concern us.

use crate::firewall::is_known_table;
use crate::host::tunnel::Kind;
use crate::host::{LINK_GROUP, ROUTE_PROTOCOL};
use crate::kernel::netlink::{Received, first_attribute, read_u32, rtm, text};

/// `NFT_MSG_NEWGEN`, which ends a transaction and names no table.
const NEW_GENERATION: u16 = 15;

/// Something that another program may have changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Change {
    /// Our nft table, routes, routing rules or settings.
    Network,
    /// The link with this index, which matters only if it is one of ours.
    Link(u32),
    /// The rules of another firewall.
    Firewall,
}

impl Change {
    /// Reads an announcement about links, addresses, routes, rules or settings.
    pub(super) fn of_routing(message: &Received<'_>) -> Option<Self> {
        let body = message.body;
        // What the kernel does by itself follows from a change of a link, which has an announcement of its own.
        let by_program = message.sender != 0;
        // `struct ifinfomsg`, `ifaddrmsg` and `ndmsg` have the link's index at the same place.
        let link = read_u32(body, 4).map(Self::Link);
        match message.kind {
            rtm::NEW_LINK | rtm::DELETE_LINK => {
                link.filter(|_| is_link_damage(message.kind, body).unwrap_or(false))
            }
            rtm::DELETE_ADDRESS | rtm::NEW_NEIGHBOUR | rtm::DELETE_NEIGHBOUR if by_program => link,
            rtm::DELETE_ROUTE => {
                (by_program && body.get(5) == Some(&ROUTE_PROTOCOL)).then_some(Self::Network)
            }
            rtm::DELETE_RULE => Some(Self::Network),
            rtm::NEW_SETTING => Self::of_setting(body.get(4..)?),
            _ => None,
        }
    }

    /// Reads an announcement of nftables.
    pub(super) fn of_nftables(message: &Received<'_>) -> Option<Self> {
        if message.kind & 0xff == NEW_GENERATION {
            return None;
        }
        match text(first_attribute(message.body.get(4..)?, 1)?).as_str() {
            "skep" => Some(Self::Network),
            table => is_known_table(table).then_some(Self::Firewall),
        }
    }

    /// The attributes are `NETCONFA_IFINDEX`, `NETCONFA_FORWARDING` and `NETCONFA_RP_FILTER` of linux/netconf.h.
    fn of_setting(attributes: &[u8]) -> Option<Self> {
        let [link, forwarding, source_check] =
            [1, 2, 3].map(|kind| read_u32(first_attribute(attributes, kind)?, 0));
        // A new link announces all its settings at once, before we have set ours.
        let is_harmful = matches!((forwarding, source_check), (Some(0), None) | (None, Some(1)));
        // The index -1 stands for all links.
        link.filter(|_| is_harmful)
            .map(|link| if link == u32::MAX { Self::Network } else { Self::Link(link) })
    }
}

/// Whether a container's link was taken down, or a link to other nodes was changed in any way.
fn is_link_damage(kind: u16, body: &[u8]) -> Option<bool> {
    // `IFLA_GROUP`, `ifi_flags` and `ifi_change`; the last has all bits set for a new link.
    let group = read_u32(first_attribute(body.get(16..)?, 27)?, 0)?;
    let (flags, changed) = (read_u32(body, 8)?, read_u32(body, 12)?);
    let went_down = kind == rtm::NEW_LINK && changed != u32::MAX && changed & !flags & 1 != 0;
    Some((group == LINK_GROUP && went_down) || Kind::ALL.iter().any(|kind| kind.group() == group))
}
