//! WireGuard in user space, as a process of its own behind a TAP link.
//!
//! ```text
//! handle.rs        the daemon's side: starts the process, gives it its settings (messages.rs), stops it
//! process.rs       the process
//!   ├─ members.rs     the other nodes with their channels
//!   │    └─ channel.rs   one of our keys and one of a node's: boringtun's `Tunn`, its sessions and handshakes
//!   └─ pump.rs        two threads between the link and a UDP socket
//!        ├─ encrypt.rs   frames out of the link (tap.rs, offload/) -> VXLAN (vxlan.rs) -> datagrams (outbox.rs)
//!        └─ decrypt.rs   datagrams -> frames into the link; handshakes, timers
//! ```
//!
//! The destination hardware address of a frame says which node it is for. The source address that we put on a received
//! frame says which node encrypted it.
//!
//! From time to time a node creates a new key and tells the managers. The previous key stays valid until all other
//! nodes have completed a handshake with the new one. If there are several channels to a node, packets are sent through
//! the newest one with a session, and received on all of them.

mod channel;
mod decrypt;
mod encrypt;
mod handle;
mod losses;
mod member;
mod members;
mod messages;
mod offload;
mod outbox;
mod process;
mod pump;
mod shared;
mod tap;
mod vxlan;

pub(super) use handle::Process;

pub use process::{WIREGUARD_ARGUMENT, run_wireguard};
pub(crate) use tap::Tap;
