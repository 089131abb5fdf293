//! The request to attach a standalone container to swarm networks.

use crate::RequestedNetwork;

/// A request to the managers for a standalone container's addresses on swarm networks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AttachmentRequest {
    /// The container's id.
    pub container: String,
    /// Its name, under which other containers find it.
    pub name: String,
    pub networks: Vec<RequestedNetwork>,
}
