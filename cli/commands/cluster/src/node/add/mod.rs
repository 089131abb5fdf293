//! `skep node add`. It keeps no record of its progress: each run plans from what the hosts say.
//!
//! ```text
//! command.rs   the flags, and the order of things
//! selection.rs which swarm the command line names
//! target.rs    which swarm the hosts are for, and its context
//! plan.rs      what happens on each host, without I/O. It asks:
//!   checks.rs    why a host cannot be added
//!   network.rs   addresses, ports and encryption
//!   roles.rs     which nodes become managers
//!   access.rs    who is let in: the user, visitors and clients
//! describe.rs  the plan in words
//! trials.rs    tries the hosts before anything is installed; paths.rs: the ways between them
//! steps.rs     carries the plan out; firewall.rs: the rules that it adds
//! former_nodes.rs  replaces the node that a host was before
//! ```

mod access;
mod checks;
mod command;
#[cfg(test)]
mod convergence_test;
mod describe;
mod firewall;
mod former_nodes;
mod network;
mod paths;
mod plan;
#[cfg(test)]
mod plan_test;
mod restricted_ports;
mod roles;
mod selection;
mod steps;
mod target;
mod trials;

pub(super) use command::Add;
