//! The network of one host: links, routes, isolation, load balancing, published ports and DNS for its
//! containers, and the connections to containers on other hosts.
//!
//! ```text
//! network.rs    the public, async interface; sandbox.rs: what a container asks of it
//!   ├─ host/       one thread that owns the kernel's sockets and what we know to be in the kernel
//!   │    ├─ links.rs     veth pairs, routes
//!   │    ├─ tunnel/      links and routes to nodes
//!   │    ├─ ruleset/     base chains and sets, constant
//!   │    └─ services/    endpoint table -> map elements, without I/O
//!   ├─ wireguard/  encrypts the traffic of encrypted networks
//!   ├─ dns/        one listener per container, one directory of names for all
//!   ├─ firewall/   our rules in the host's other firewalls
//!   ├─ watch/      hears of other programs' changes
//!   ├─ check/      checks of the host for `skep doctor`
//!   └─ probe/      measures the paths between this node and the others
//! kernel/       what all these use to talk to the kernel: netlink, nftables, namespaces, settings
//! tests/        the whole crate, with real connections
//! ```
//!
//! If the host has IPv6, everything exists for both address families; see `kernel/family.rs`.
//!
//! All our objects in the kernel can be recognized: the nft tables are called `skep`; container links are
//! called `sk<hash>` and are in the group [`LINK_GROUP`]; the links to other nodes are called `skep-vx` and
//! `skep-wg` or `skep-wg-vx`; routes have the protocol [`ROUTE_PROTOCOL`]; routing rules match our marks. If the daemon stops, everything
//! continues to work. The next daemon calls [`Network::open`], [`Network::readopt`] for each running
//! container, [`Network::collect`] and [`Network::apply`].

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "never simulated")]

mod check;
mod dns;
mod error;
mod firewall;
mod host;
mod kernel;
mod namespace_setup;
mod network;
mod pace;
mod probe;
mod sandbox;
mod store;
#[cfg(test)]
mod tests;
mod watch;
mod wireguard;

pub use check::{
    check_basics, check_client_port, check_host, check_node_ports, check_port, check_published_ports,
    check_web_ports, restricted_ports, try_kernel, unlisted_web_ports,
};
#[doc(hidden)]
pub use dns::fuzzing;
pub use dns::{DNS_ARGUMENT, DnsServers, run_dns};
pub use error::{NetworkError, Result};
pub use firewall::{FirewallMode, firewall_mode_after_upgrade};
pub use host::{
    Applied, Deviation, GATEWAY, LINK_GROUP, Observed, ROUTE_PROTOCOL, UnreachableTasks, is_container_link,
};
pub use kernel::host_ranges::host_ranges;
pub use kernel::listeners::{Listener, Listeners};
pub use kernel::namespace::{in_namespace, namespace_of, new_namespace};
pub use kernel::reserve::{PortHold, PortInUse, reserve};
pub use network::{Network, Options};
pub use sandbox::{Address, Attached, Sandbox, mac_of};
pub use store::{DescriptorStore, MemoryStore};
pub use wireguard::{SealedPeer, TunnelReport, WIREGUARD_ARGUMENT, WireGuardOptions, run_wireguard};
