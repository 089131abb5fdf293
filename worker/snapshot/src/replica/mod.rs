//! The copy of a group on another node.
//!
//! ```text
//! trees/<name>        the copies
//! state               what they hold, once the journal of its generation is applied
//! hashes/             the block hashes of large files
//! work-<generation>/  a transfer: `pool/` with new files, and `journal` with changes to the others
//! ```
//!
//! A transfer writes only to its work directory. When that is on disk, replacing `state` commits it for the whole group.
//! Then it is applied to the trees. Opening a replica applies a committed transfer again, and discards any other.

mod hashes;
mod incoming;
mod journal;
mod receiver;
mod store;
mod survey;

pub use store::{CompleteCopy, Replica};
