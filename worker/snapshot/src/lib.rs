//! Copies a group of directory trees at one point in time, and keeps replicas of it on other nodes.
//!
//! A [`Mirror`] is a local copy that is refreshed while containers write and completed while they are frozen. [`send`]
//! brings a [`Replica`] up to date over any byte stream, with only the blocks that differ. Trees that nobody writes to can be
//! read in place, between two checks of their [`Fingerprint`].
//!
//! Mirrors and replicas work in the same steps: list the source, match the list with that of the copy, read the files that may have
//! changed, and arrange the copy's directories. Copies keep owners, modes, modification times, extended attributes,
//! hard links, holes and special files. No link is followed, and there is no limit on depth.
//!
//! ```text
//! tree/     lists, compares, reads and arranges trees; tree/stamp.rs says when a file counts as unchanged
//! mirror/   the local copy
//! sync/     the protocol, and its sender
//! replica/  the receiver, its journal and its state
//! ```
//!
//! All calls block. They need root, and `/proc`.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "never simulated")]

mod error;
mod fingerprint;
mod hash;
mod mirror;
mod record;
mod replica;
mod room;
mod stop;
mod sync;
mod tree;

pub use error::{Error, Result};
pub use fingerprint::Fingerprint;
pub use mirror::Mirror;
pub use replica::{CompleteCopy, Replica};
pub use room::check_reserve;
pub use stop::Stop;
pub use sync::{Offer, Progress, Sent, refuse, send};
pub use tree::Roots;
