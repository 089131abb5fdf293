//! Computes the endpoint table of each node: what its network must know. [`EndpointIndex`] follows the store
//! and tells each session the differences for its node.
//!
//! A change in the store is processed once for all sessions, and costs only as much as it affects. The first
//! table of a session is complete. Later ones hold only what changed, and the node merges them
//! (`proto/model/src/network/endpoint_merge.rs`, `backend_changes.rs`).

mod audience;
mod backends;
#[cfg(test)]
mod backends_test;
mod compute;
mod endpoint_index;
#[cfg(test)]
mod endpoint_index_test;
mod listeners;
mod outdated;
mod sent_endpoints;
mod versioned_map;

pub(super) use compute::endpoint_network;
pub(super) use endpoint_index::{EndpointDelta, EndpointIndex};
pub(super) use sent_endpoints::SentEndpoints;
