//! The reasons why a standalone container could not be attached to a network.

use skep_model::NodeId;
use skep_store::WriteError;
use thiserror::Error;

/// A standalone container could not be attached. Where Docker has a message, it is the same.
#[derive(Debug, Error)]
pub enum AttachmentError {
    /// The node is not or no longer part of the swarm.
    #[error("node {0} is not part of the swarm")]
    UnknownNode(NodeId),
    /// The network does not exist.
    #[error("network {0} not found")]
    NoNetwork(String),
    /// The network does not accept standalone containers.
    #[error(
        "Could not attach to network {0}: network {0} not manually attachable: only a network that was created with --attachable takes standalone containers"
    )]
    NotAttachable(String),
    /// A name is invalid.
    #[error(transparent)]
    Name(#[from] skep_model::Invalid),
    /// The network has no free address.
    #[error("Could not attach to network: {0}")]
    NoAddress(String),
    /// The store could not be written.
    #[error(transparent)]
    Write(#[from] WriteError),
}
