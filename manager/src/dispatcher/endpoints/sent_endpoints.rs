//! What a session has been told about endpoints.

use std::collections::BTreeSet;

use skep_model::{NetworkId, Peer};

/// What the agent of a session has been told about endpoints.
#[derive(Debug, Default)]
pub(in crate::dispatcher) struct SentEndpoints {
    /// The index's revision up to which it was told; none before the first table.
    pub(super) revision: Option<u64>,
    /// The networks that the node is on.
    pub(super) networks: BTreeSet<NetworkId>,
    /// The store version at which these networks were determined.
    pub(super) looked: u64,
    /// The node's own tunnel endpoint.
    pub(super) own: Option<Peer>,
    /// The UDP port of the tunnel.
    pub(super) tunnel_port: u16,
    /// The version of the last table with services. The others need no answer.
    pub(super) sent: u64,
}

impl SentEndpoints {
    /// The version of the last table that the node has to confirm; none before the first.
    pub(in crate::dispatcher) fn sent(&self) -> Option<u64> {
        self.revision.map(|_| self.sent)
    }
}
