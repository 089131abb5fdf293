//! The allocator: numbers for nodes, subnets for networks, virtual addresses and ports for services, and
//! addresses for standalone containers. Tasks get their addresses from the scheduler together with their
//! node, so that a task without a suitable node takes no address.

#[cfg(test)]
mod address_test;
mod addresses;
mod attachment;
mod ingress;
#[cfg(test)]
mod ingress_test;
#[cfg(test)]
mod ipv6_test;
mod network;
mod node;
mod planner;
#[cfg(test)]
mod port_test;
mod ports;
mod service;
mod shortage;

pub(crate) use addresses::Addresses;
pub use planner::Allocator;
