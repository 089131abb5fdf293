//! The allocator: numbers for nodes, subnets for networks, virtual addresses and ports for services, and
//! addresses for standalone containers. Tasks get their addresses from the scheduler together with their
//! node, so that a task without a suitable node takes no address.
//!
//! Subnets and addresses keep clear of the addresses and routes that nodes report (`pools.rs`, `avoided.rs`).

#[cfg(test)]
mod address_test;
mod addresses;
mod attachment;
mod avoided;
mod ingress;
#[cfg(test)]
mod ingress_test;
#[cfg(test)]
mod ipv6_test;
mod network;
mod node;
mod planner;
mod pools;
#[cfg(test)]
mod port_test;
mod ports;
mod search;
mod service;
mod shortage;
mod static_address;

pub(crate) use addresses::Addresses;
pub use network::{overlapping, relocations};
pub use planner::Allocator;
pub use pools::{clear_pool, pools_are_covered};
pub(crate) use static_address::{address_conflict, lacks_static_address, prepared_node, static_places};
