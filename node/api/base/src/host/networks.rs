//! The interface to the networks of this node alone.

use std::fmt::Debug;

use skep_macros::boxed_async;
use skep_model::{HostRanges, NamedNetwork, NetworkSpec};
use skep_rest::Network;

use super::error::HostError;

/// Networks of this node alone, for standalone containers.
#[boxed_async]
pub trait NetworkHost: Debug + Send + Sync {
    /// All of them, with their containers. Docker's default network is the first.
    fn local_networks(&self) -> Vec<Network>;

    /// Creates a network. Returns its id.
    ///
    /// # Errors
    /// If the spec is invalid, or the name or the addresses are taken.
    async fn network_create(
        &self,
        spec: NetworkSpec,
        rules: skep_model::LocalAddressing,
    ) -> Result<String, HostError>;

    /// The addresses and routes of this host.
    fn host_ranges(&self) -> HostRanges {
        HostRanges::default()
    }

    /// Removes a network.
    ///
    /// # Errors
    /// If there is none, or running containers are on it.
    async fn network_remove(&self, reference: &str) -> Result<(), HostError>;

    /// Removes those of the given networks, by id, on which no running container is. Returns their names.
    ///
    /// # Errors
    /// If one of them cannot be removed.
    async fn networks_prune(&self, wanted: Vec<String>) -> Result<Vec<String>, HostError>;

    /// Connects a standalone container to a network of this node or the swarm.
    ///
    /// # Errors
    /// If there is no such container or network, or it is connected already.
    async fn network_connect(&self, container: &str, place: NamedNetwork) -> Result<(), HostError>;

    /// Disconnects a standalone container from a network.
    ///
    /// # Errors
    /// If there is no such container, or it is not on the network.
    async fn network_disconnect(&self, container: &str, network: &str) -> Result<(), HostError>;
}
