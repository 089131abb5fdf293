//! The outer address of this node's end of the tunnel.

use std::net::Ipv4Addr;

/// The outer address and port of this node's end of the tunnel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OuterAddress {
    /// The source address of the tunnel's packets. For a link or socket, 0.0.0.0 leaves the choice to the kernel.
    pub(crate) address: Ipv4Addr,
    /// The UDP port, the same at all ends.
    pub(crate) port: u16,
}
