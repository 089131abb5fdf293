//! The networks of this node, and the containers' links to them.
//!
//! ```text
//! operations.rs  `Networks`: creates and removes the node's own networks, and knows those of the swarm
//! local/         the node's own networks and their addresses
//! connection.rs  a container's addresses and ports, as they are stored
//! ports.rs       free ports of this host
//! links.rs       connects containers, through `skep_network`; relay.rs serves the IPv6 ports of those without IPv6
//! ```

pub(crate) mod connection;
mod links;
mod local;
mod operations;
pub(crate) mod ports;
mod relay;

pub use connection::{HostPort, NetworkConnection, StoredDns};
pub(crate) use links::{Links, MTU_BYTES};
pub use local::default_network;
pub use operations::Networks;
pub(crate) use operations::{KnownNetworks, NetworkUsers};
pub use ports::port_in_use;
