//! The kernel's WireGuard, with a VXLAN link on top.
//!
//! ```text
//!  the host's namespace     |  a namespace of its own (underlay.rs)
//!  link skep-wg-vx  --------|->  VXLAN socket -> link wg0
//!  UDP port 4790   <--------|----------------------'
//! ```
//!
//! The socket of either link stays in the namespace that has created the link. So no unencrypted packet can reach the
//! VXLAN socket, whatever happens to the host's firewall, and the host's rules never see the envelopes.

mod peers;
mod underlay;
mod wireguard;

pub(super) use peers::Kernel;
pub(crate) use underlay::Underlay;
