//! The constant part of the nft table: base chains, their rules, and the sets that the rules use.
//!
//! | chain       | hook, priority   | purpose |
//! |-------------|------------------|---|
//! | `spoof`     | prerouting -300  | drops packets with a foreign source address, or from a link to 127.0.0.0/8 or ::1 |
//! | `apart`     | prerouting -300  | tracks connections per sending node; outer tunnel packets untracked |
//! | `arrive`    | prerouting -150  | admits tunnel packets to containers and nodes' probes; stores the sender |
//! | `isolate`   | prerouting -150  | lets a container reach its networks but ingress, and the outside if allowed |
//! | `translate` | prerouting -100  | translates virtual addresses (from containers) and published ports |
//! | `strangers` | input -150       | accepts outer tunnel packets only from other nodes of the swarm |
//! | `guard`     | forward 0        | lets the outside reach containers only through published ports |
//! | `send`      | output -300      | keeps outer tunnel packets untracked |
//! | `answer`    | output -150      | sends our refusals back through the tunnel if the packet came that way |
//! | `local`     | output -100      | translates virtual addresses and published ports for the host itself |
//! | `gone`      | output 0         | refuses packets to ended tasks, which would take the default route |
//! | `unmark`    | postrouting -150 | clears marks of packets into the tunnel; drops those on the wrong link |
//! | `leave`     | postrouting 100  | sets source addresses: the proxy, hairpin, the host itself, the outside |
//!
//! Marks must be cleared because the outer packets would inherit them and follow the wrong routing rule.
//!
//! There is one such table for IPv4 and one for IPv6. The tunnel's outer packets and the nodes' probes always
//! use IPv4.
//!
//! What `nft list ruleset` prints must load again, also after a reboot. Operators save their firewalls that way, and one line that `nft`
//! refuses leaves the host without any. A table that was loaded from such a file is replaced.
//!
//! Isolation checks the destination before translation. This is enough: a virtual address and its backends
//! are always on the same network, and everybody who reaches the host may use a published port. The sending
//! node isolates, so packets that arrive through the tunnel have been checked there. So no container may connect to an
//! address on the ingress network: published ports lead there only after the check.

mod chains;
mod sets;
mod terms;
mod tunnel;

pub(crate) use chains::{install, table};
pub(crate) use sets::{
    BACK, EGRESS, HOPS, INGRESS, OWN, PUBLISHED, PUBLISHED_AT, PUBLISHED_AT_TARGETS, PUBLISHED_AT_TURNS,
    PUBLISHED_TARGETS, PUBLISHED_TURNS, SAME, SEALED, SETS, SOURCES, SUBNETS, VIP_TARGETS, VIP_TURNS, VIPS,
    link_key, peer_elements, peer_of_hop, peer_of_pair, range_elements, range_of_element, upgraded_source,
};
pub(crate) use terms::REFUSE;
pub(in crate::host) use terms::{destination, source};
