//! A member's secrets on disk: its private key and the keys of its log. They are in a separate file, either
//! unencrypted or locked with the swarm's unlock key.
//!
//! ```text
//! key_store.rs   the secrets in memory, and every change of how the file stores them
//!   ├─ stored.rs     the file's content
//!   ├─ key_file.rs   the file: replaced in one step, its old content overwritten
//!   └─ secrets.rs    the secrets
//! autolock.rs    does what the swarm requires: lock, lock with another key, unlock
//! ```
//!
//! Guaranteed: at any moment, even after a crash, the file opens with its key from before or after a change.
//! When an unencrypted file is locked, its blocks are overwritten with zeros and synced. The log gets a new
//! key, and all its files are encrypted again, so the old log key opens no existing file.
//!
//! Not guaranteed: file systems that never write in place, and disks that remap blocks, may keep overwritten
//! data. The same is true for backups and swapped memory. Only a swarm that is locked from the start (`swarm
//! init --autolock`) never has unencrypted keys on the first manager's disk.
//!
//! The node's private key never changes, because it proves the node's identity when the node comes back.

pub(crate) mod autolock;
mod key_file;
mod key_store;
mod secrets;
mod stored;

#[cfg(test)]
mod crash_test;
#[cfg(test)]
mod key_store_test;

pub(crate) use autolock::follow;
pub(crate) use key_store::{KeyError, KeyStore};
pub(crate) use secrets::Secrets;
