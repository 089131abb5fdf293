//! What a node's network must know: the endpoint table and changes to it, ranges of addresses, and keys of
//! tunnels.

mod attachment_request;
mod backend_changes;
mod endpoint;
mod endpoint_merge;
mod host_ranges;
mod subnet6;
mod tunnel_key;

pub use attachment_request::AttachmentRequest;
pub use backend_changes::{BackendChanges, KnownServices};
pub use endpoint::{
    Backend, EndpointNetwork, EndpointService, EndpointTable, Peer, PublishedPort, Subnet, Vip,
};
pub use host_ranges::HostRanges;
pub use subnet6::Subnet6;
pub use tunnel_key::TunnelKey;
