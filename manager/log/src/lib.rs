//! The Raft log on disk: a directory of segment files with checksummed, encrypted records, and beside them a
//! small file of named values (vote, purge mark).
//!
//! [`SegmentedLog`] is synchronous and has one writer. [`SegmentedLog::append`] writes;
//! [`SegmentedLog::sync`] makes everything written so far durable with one `fdatasync`. The owner of the log
//! decides how many appends share a sync. A power cut may leave an incomplete write (a torn tail) at the end
//! of the last segment. It is removed at the next open and reported in [`Recovered`]. Damage anywhere else is
//! [`Error::Damaged`], because a log that lost records in its middle must not vote.
//!
//! Not every loss can be told from a torn tail. The loss of a synced record is noticed when one of these
//! still exists: a record that was written after the sync, a later segment, or named values that were stored
//! after the sync (they contain how far the log was synced by then). When everything after that is gone as
//! well, the loss looks like a write that a power cut interrupted, and is treated as one: only the other
//! members can know that the records had been acknowledged.
//!
//! All file access goes through [`Disk`], so that the simulator runs the same recovery code.

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "tests run programs"))]

mod cipher;
mod disk;
mod error;
mod frame;
mod header;
mod in_use;
mod key;
mod keys;
mod log;
mod meta;
mod real_disk;
mod recover;
mod reserve;
mod sealed;
mod segment;
mod space_wait;

#[cfg(any(test, feature = "testing"))]
mod memory_damage;
#[cfg(any(test, feature = "testing"))]
mod memory_disk;

#[cfg(test)]
mod damage_test;
#[cfg(test)]
mod log_test;
#[cfg(test)]
mod rekey_test;
#[cfg(test)]
mod reserve_test;
#[cfg(test)]
mod sealed_test;
#[cfg(test)]
mod torn_test;

pub use disk::{Disk, DiskFile};
pub use error::{Error, REMEDY};
pub use frame::Record;
pub use in_use::keys_in_use;
pub use key::Key;
pub use keys::Keys;
pub use log::{Options, SegmentedLog};
pub use real_disk::RealDisk;
pub use recover::{Recovered, RemovedTail};
pub use sealed::{SealedReader, SealedWriter};

#[cfg(any(test, feature = "testing"))]
pub use memory_disk::MemoryDisk;
