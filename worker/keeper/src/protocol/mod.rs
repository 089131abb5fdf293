//! The protocol between the keeper and its clients, over a unix stream socket. A frame is a length (u32,
//! little-endian) and a postcard message; descriptors travel by SCM_RIGHTS with the frame that needs them. A
//! connection processes one request at a time, and answers come in order.

mod bytes;
mod frame;
#[doc(hidden)]
pub mod fuzzing;
mod messages;

pub(crate) use frame::{Frames, Outgoing};
pub use messages::{Answer, Event, ExecExit, Record, Request, Status};

/// Version of the protocol; both sides must use the same.
pub const VERSION: u32 = 2;

/// The error of a container that was killed because the lease ran out. A new kind of failure would make the records
/// unreadable for an older daemon.
pub const LEASE_EXPIRED: &str =
    "stopped because this node lost contact with the managers and its lease expired";
/// The refusal to start a leased container.
pub const LEASE_MISSING: &str = "waiting for a lease from the managers";
