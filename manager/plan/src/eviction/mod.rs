//! Replaces tasks that work, but should not stay where they are.
//!
//! ```text
//! rebalance/           the service is not spread evenly
//! enforcer.rs          the node no longer meets the constraints, or has become too small
//! readdress.rs         the task's network was moved, or a node has its address
//! shared_network.rs    the network namespace that it shares has lost its owner
//! ```

pub(crate) mod enforcer;
pub(crate) mod readdress;
pub(crate) mod rebalance;
pub(crate) mod shared_network;
