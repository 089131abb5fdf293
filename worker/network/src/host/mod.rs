//! The network configuration in this host's kernel, owned by one thread.

pub(crate) mod address_pairs;
mod applied;
mod audit;
mod awaited_ports;
mod checking;
mod conflicts;
pub(crate) mod container_side;
mod containers;
mod frame;
mod left_out;
pub(crate) mod links;
mod observed;
mod own_address;
mod own_table;
pub(crate) mod owners;
mod port_keeper;
mod previous_addresses;
mod probing;
mod range;
mod remote;
mod reserved_ports;
mod ruleset;
mod scope;
mod services;
mod stale;
mod state;
mod thread;
pub(crate) mod tunnel;
mod tunnels;

pub use applied::Applied;
pub use audit::Deviation;
pub(crate) use checking::{Published, try_everything};
pub(crate) use containers::ContainerLink;
pub use left_out::UnreachableTasks;
pub(crate) use left_out::{LeftOut, Silence};
pub use links::{GATEWAY, LINK_GROUP, ROUTE_PROTOCOL, is_container_link};
pub use observed::Observed;
pub(crate) use state::Host;
pub(crate) use thread::HostThread;

/// The directory with a file for each container that was attached and not detached.
pub(crate) const REMEMBERED: &str = "containers";
