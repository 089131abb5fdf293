//! Encryption between nodes: WireGuard in user space, behind a link of its own.
//!
//! ```text
//! Seal (owned by the host's thread)
//!   ├─ keys.rs        this node's own keys, on disk
//!   ├─ members.rs     the other nodes with their channels, shared with the pump
//!   │    └─ channel.rs   one of our keys and one of a node's: boringtun's `Tunn`, its sessions and handshakes
//!   └─ pump.rs        two threads between the link and a UDP socket
//!        ├─ encrypt.rs   frames out of the link (tap.rs) -> datagrams (outbox.rs)
//!        └─ decrypt.rs    datagrams -> frames into the link; handshakes, timers
//! ```
//!
//! To the kernel the link is an Ethernet with all nodes on it, like the VXLAN link beside it. The destination
//! hardware address of a frame says which node it is for; the source address that we put on a received frame
//! says which node encrypted it. Only IP packets pass, without their Ethernet headers, so the protocol on the
//! wire is ordinary WireGuard. A packet can leave the link only through a session with its destination node.
//! Until there is a session, packets wait for it or are lost.
//!
//! Nodes learn each other's public keys from managers. From time to time a node creates a new key and tells
//! the managers. The previous key stays valid until all other nodes have completed a handshake with the new
//! one. If there are several channels to a node, packets are sent through the newest one with a session, and
//! received on all of them.
//!
//! If the link cannot be created, nothing is sent through the other one instead: tasks behind it cannot be
//! reached (`host/tunnels.rs`). `skep doctor` and the daemon's log say why.

mod channel;
mod decrypt;
mod encrypt;
mod keys;
mod losses;
mod member;
mod members;
mod outbox;
mod own_key;
mod plan;
mod pump;
mod report;
mod seal_state;
mod shared;
mod tap;

pub(crate) use plan::{SealPeer, SealPlan};
pub use report::{SealedPeer, TunnelReport};
pub(crate) use seal_state::Seal;
pub(crate) use tap::Tap;
