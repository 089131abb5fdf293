//! The kernel's interfaces for networks. These modules know how to ask for something; `host/` decides what to ask for.
//!
//! ```text
//! netlink/            the encoder and the socket for links, routes and all other requests
//! nft/                transactions of nftables
//! family.rs           how IPv4 and IPv6 differ in these interfaces
//! conntrack.rs        deletes tracked UDP flows
//! conntrack_usage.rs  how full the table of tracked connections is
//! namespace.rs        runs work in another network namespace
//! sysctl.rs           changes the host's settings, and restores them
//! host_ranges.rs      the addresses and routes that are not ours
//! listeners.rs        which ports have a listener
//! reserve.rs          holds published ports against other processes
//! ```

pub(crate) mod conntrack;
pub(crate) mod conntrack_usage;
pub(crate) mod family;
pub(crate) mod host_ranges;
pub(crate) mod listeners;
pub(crate) mod namespace;
pub(crate) mod netlink;
pub(crate) mod nft;
pub(crate) mod reserve;
pub(crate) mod sysctl;
