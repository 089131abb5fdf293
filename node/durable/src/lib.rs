//! Stores the node's own metadata (containers, images, volumes, assignments, identity) durably, with sled.
//!
//! On its own, sled reports data as flushed that a power cut can still destroy (it calls `sync_file_range`
//! without `fdatasync`). In this crate, every write that returned `Ok` is flushed and synced. Concurrent
//! writers share one sync. Panics inside sled become errors, and an unreadable directory gives
//! [`Error::Damaged`] with advice instead of a crash. On a full disk a write is refused before sled starts
//! it, and writes work again as soon as there is space. The database can be opened and read meanwhile.
//!
//! One risk remains: sled takes most damaged pages for the incomplete end of its log and silently continues
//! with less data. So this database must never be the only place for data that the cluster could not send to
//! the node again.
//!
//! All calls block: make them on threads that may block.

#![cfg_attr(any(test, feature = "testing"), expect(clippy::disallowed_methods, reason = "never simulated"))]

mod batch;
mod blobs;
mod commit;
mod database;
mod error;
mod files;
mod guard;
mod pieces;
mod preallocation;
mod room;
mod tree;

#[cfg(feature = "testing")]
pub mod testing;

#[cfg(test)]
mod database_test;

pub use batch::Batch;
pub use database::Database;
pub use error::Error;
pub use tree::{Pair, Tree};
