//! The network of one host: links, routes, isolation, load balancing, published ports and DNS for its
//! containers, and the connections to containers on other hosts.
//!
//! ```text
//! Network (public, async)
//!   └─ host/      one thread that owns the kernel's sockets and what we know to be in the kernel
//!        ├─ links.rs     veth pairs, routes              over netlink/ (NETLINK_ROUTE)
//!        ├─ tunnel/      links and routes to nodes       over netlink/
//!        ├─ ruleset/     base chains and sets, constant  over nft/     (NETLINK_NETFILTER)
//!        └─ services/    endpoint table -> map elements  no I/O
//!   ├─ firewall/  our rules in the host's other firewalls
//!   ├─ watch/     hears of other programs' changes
//!   ├─ wireguard/ WireGuard for encrypted networks
//!   ├─ check/     checks of the host for `skep doctor`
//!   ├─ probe/     measures the paths between this node and the others
//!   └─ dns/       one listener per container, one directory of names for all
//! ```
//!
//! If the host has IPv6, everything exists for both address families; see `family.rs`.
//!
//! All our objects in the kernel can be recognized: the nft tables are called `skep`; container links are
//! called `sk<hash>` and are in the group [`LINK_GROUP`]; the links to other nodes are called `skep-vx` and
//! `skep-wg` or `skep-wg-vx`; routes have the protocol [`ROUTE_PROTOCOL`]; routing rules match our marks. If the daemon stops, everything
//! continues to work. The next daemon calls [`Network::open`], [`Network::readopt`] for each running
//! container, [`Network::collect`] and [`Network::apply`].

mod check;
mod conntrack;
mod conntrack_usage;
mod dns;
mod error;
mod family;
mod firewall;
mod host;
mod host_ranges;
mod listeners;
mod namespace;
mod namespace_setup;
mod netlink;
mod network;
mod nft;
mod pace;
mod probe;
mod reserve;
mod sandbox;
mod store;
mod sysctl;
mod watch;
mod wireguard;

#[cfg(test)]
mod audit_test;
#[cfg(test)]
mod change_test;
#[cfg(test)]
mod closed_test;
#[cfg(test)]
mod firewall_test;
#[cfg(test)]
mod ipv6_test;
#[cfg(test)]
mod lab;
#[cfg(test)]
mod left_out_test;
#[cfg(test)]
mod name_test;
#[cfg(test)]
mod probe_test;
#[cfg(test)]
mod restart_test;
#[cfg(test)]
mod scale_bench;
#[cfg(test)]
mod sealed_bench;
#[cfg(test)]
mod sealed_guard_test;
#[cfg(test)]
mod sealed_kernel_test;
#[cfg(test)]
mod sealed_key_test;
#[cfg(test)]
mod sealed_restart_test;
#[cfg(test)]
mod sealed_test;
#[cfg(test)]
mod table_test;
#[cfg(test)]
mod traffic_test;
#[cfg(test)]
mod tunnel6_test;
#[cfg(test)]
mod tunnel_change_test;
#[cfg(test)]
mod tunnel_guard_test;
#[cfg(test)]
mod tunnel_restart_test;
#[cfg(test)]
mod tunnel_test;

pub use check::{
    check_basics, check_client_port, check_host, check_node_ports, check_port, check_published_ports,
    check_web_ports, try_kernel, unlisted_web_ports,
};
#[doc(hidden)]
pub use dns::fuzzing;
pub use dns::{DNS_ARGUMENT, DnsServers, run_dns};
pub use error::{NetworkError, Result};
pub use firewall::FirewallMode;
pub use host::{
    Applied, Deviation, GATEWAY, LINK_GROUP, Observed, ROUTE_PROTOCOL, UnreachableTasks, is_container_link,
};
pub use host_ranges::host_ranges;
pub use listeners::{Listener, Listeners};
pub use namespace::{in_namespace, namespace_of, new_namespace};
pub use network::{Network, Options};
pub use reserve::{PortHold, PortInUse, reserve};
pub use sandbox::{Address, Attached, Sandbox, mac_of};
pub use store::{DescriptorStore, MemoryStore};
pub use wireguard::{SealedPeer, TunnelReport, WIREGUARD_ARGUMENT, WireGuardOptions, run_wireguard};
