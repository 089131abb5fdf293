//! Encryption between nodes with WireGuard: the kernel's if it has one, else our own in a separate process. Both go on
//! while no daemon runs, and each can talk to the other.
//!
//! ```text
//! Seal (owned by the host's thread)
//!   ├─ keys.rs      this node's own keys, on disk
//!   ├─ kernel/      a VXLAN link on top of the kernel's WireGuard
//!   └─ userspace/   a TAP link, and the process that reads it
//! ```
//!
//! To the host either link is an Ethernet with all nodes on it, like the unencrypted VXLAN link beside it. A packet
//! can leave the link only through a session with its destination node. Until there is a session, packets wait for it
//! or are lost.
//!
//! The kernel's WireGuard chooses the peer by a packet's destination address, but replies to an outside client must go
//! to whichever node the client has used. So frames travel as VXLAN inside WireGuard.
//!
//! Nodes learn each other's public keys from managers.
//!
//! If the link cannot be created, nothing is sent through the other one instead: tasks behind it cannot be
//! reached (`host/tunnels.rs`). `skep doctor` and the daemon's log say why.

mod kernel;
mod keys;
mod options;
mod own_key;
mod plan;
mod report;
mod seal_state;
mod userspace;

pub(crate) use kernel::Underlay;
pub use options::WireGuardOptions;
pub(crate) use plan::{INNER_PORT, SealPeer, SealPlan};
pub use report::{SealedPeer, TunnelReport};
pub(crate) use seal_state::Seal;
pub(crate) use userspace::Tap;

pub use userspace::{WIREGUARD_ARGUMENT, run_wireguard};

/// Interval of keepalive messages in seconds when there is no other traffic. They keep the session open, also
/// in firewalls on the way, and show that the other node is there.
const KEEPALIVE_SECONDS: u16 = 25;
