//! The tunnel to other nodes: a VXLAN link, a second link for encrypted networks, and the kernel entries that
//! lead into them.
//!
//! | file               | content                                                                      |
//! |--------------------|------------------------------------------------------------------------------|
//! | `kind.rs`          | the two links, and how their entries are distinguished                       |
//! | `number.rs`        | values derived from a node's number: hardware address, next hop, mark, table |
//! | `device.rs`        | a link; `outer_address.rs`: its address among the hosts                      |
//! | `tunnel_end.rs`    | this node's end, as the firewall rules need it                               |
//! | `existing_link.rs` | the existing link                                                            |
//! | `entry.rs`         | neighbours, forwarding entries, routes and rules as messages                 |
//! | `local_rule.rs`    | the kernel's rule for packets to the host itself, and ours                   |
//! | `entries.rs`       | which of these entries the kernel has                                        |
//! | `plan.rs`          | which of them an endpoint table needs (no I/O)                               |
//! | `state.rs`         | the changes from the existing entries to the wanted ones                     |
//!
//! A packet to a task on another node takes the route for the task's address. This leads to the node's
//! address inside the tunnel, the neighbour entry to the node's hardware address, and the forwarding entry to
//! the node's own address. Nothing is learned from packets and no requests are sent. For the link of
//! encrypted networks, see `wireguard/`.
//! Replies to clients that are not containers are sent back by a mark; see `ruleset/`.

mod device;
mod entries;
mod entry;
mod existing_link;
mod kind;
mod local_rule;
mod number;
mod outer_address;
mod plan;
mod state;
mod tunnel_end;

pub(crate) use device::{Device, IFNAME, INFO_KIND, LINKINFO, VNI};
pub(crate) use entry::TunnelEntry;
pub(crate) use existing_link::ExistingLink;
pub(crate) use kind::Kind;
pub(crate) use local_rule::{local_rule_fault, restore_local_rule};
pub(crate) use number::Number;
pub(crate) use outer_address::OuterAddress;
pub(crate) use plan::{Route, TunnelPlan};
pub(crate) use state::Tunnel;
pub(crate) use tunnel_end::TunnelEnd;
