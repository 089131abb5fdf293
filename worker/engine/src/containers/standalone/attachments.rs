//! How standalone containers get addresses on swarm networks: from the managers.

use skep_macros::boxed_async;
use skep_model::AttachmentRequest;
use tokio::sync::OwnedMutexGuard;

use crate::error::AttachError;
use crate::networks::connection::NetworkConnection;

/// Gets standalone containers their addresses on swarm networks, which only managers assign.
#[boxed_async]
pub trait Attachments: Send + Sync {
    /// Assigns the container an address on each network. Returns when other nodes have been told of it.
    ///
    /// # Errors
    /// When a network does not exist, does not admit standalone containers or has no free address, or when no
    /// manager answers.
    async fn attach(&self, request: AttachmentRequest) -> Result<AssignedAddresses, AttachError>;
}

/// What the managers assigned.
#[derive(Debug)]
pub struct AssignedAddresses {
    /// The id under which managers know the attachment.
    pub attachment: String,
    /// The container's addresses.
    pub networks: Vec<NetworkConnection>,
    /// Held until the engine has recorded the attachment. Managers drop every attachment that the node does
    /// not report.
    pub noting: OwnedMutexGuard<()>,
}
