//! The cluster's state in memory: tables with indexes, snapshots for reading, a single way to write, and a
//! watch for changes.
//!
//! Readers and planners hold a [`View`], which needs no lock. [`StoreWriter`] is the only way to change
//! anything: it sends a change to a [`Proposer`], which replicates it. [`Store::apply`] then applies the
//! change on every replica. There is no clock, randomness, I/O, wire format or Raft here.
//!
//! ```text
//! writer.rs              checks a change, has it replicated, tries again after a conflict
//! draft.rs               one attempt at a write; reads.rs, mark.rs: what it has read, and whether that still holds
//! references.rs          the specs that keep secrets, networks, images and volumes in use
//! apply.rs               applies a replicated transaction to the tables, the same everywhere
//! tables.rs              all objects; *index.rs, task_counts.rs: how they are found and counted
//! view*.rs               queries on a snapshot; visits.rs counts them for tests
//! scratch.rs             a view with changes that are not written yet, for planners
//! recent.rs              which nodes and services were changed last
//! watch.rs               all changes, in order
//! released_addresses.rs  addresses that were just released and are not given out again yet
//! ```

mod apply;
mod draft;
mod index;
mod mark;
mod name_key;
mod node_index;
mod proposer;
mod reads;
mod recent;
mod references;
mod refused;
mod release_index;
mod released_addresses;
mod route_index;
mod scratch;
mod store;
mod tables;
mod task_counts;
mod task_index;
mod user_change;
mod view;
mod view_access;
mod view_contents;
mod view_nodes;
mod view_tasks;
mod view_volumes;
mod visits;
mod watch;
mod writer;

#[cfg(test)]
mod store_test;
#[cfg(test)]
mod writer_test;

#[cfg(feature = "testing")]
pub mod testing;

pub use draft::{Draft, Turn};
pub use proposer::{Command, ProposeError, Proposer};
pub use reads::{Reads, View};
pub use references::{Hold, Reference};
pub use refused::Refused;
pub use scratch::Scratch;
pub use store::Store;
pub use task_counts::{TaskCounts, place_mark};
pub use task_index::waiting_mark;
pub use view::FindError;
pub use watch::{Commit, Event, Watch, WatcherBehind};
pub use writer::{Decide, StoreWriter, WriteError};
