//! Replicates the store through Raft, and finds the leader.
//!
//! ```text
//! replica.rs     the store's side of Raft: applies commands, writes snapshots (compaction.rs: when)
//! proposer.rs    writes, from any manager; forwarding.rs: on their way to the leader; quorum.rs: up-to-date reads
//! members.rs     Raft's members; format.rs: which data format all of them can read
//! transport.rs   managers among themselves, over link.rs and call_stream.rs; thread.rs: who serves them
//! contacts.rs    how a node finds the leader
//! status.rs      Raft's errors as gRPC statuses, and back
//! ```

pub(crate) mod call_stream;
pub(crate) mod compaction;
pub(crate) mod contacts;
pub(crate) mod format;
pub(crate) mod forwarding;
mod full_disk;
pub(crate) mod leader_calls;
pub(crate) mod link;
pub(crate) mod members;
pub(crate) mod migration;
pub(crate) mod proposer;
pub(crate) mod quorum;
pub(crate) mod replica;
pub(crate) mod replication;
pub(crate) mod status;
pub(crate) mod thread;
pub(crate) mod transport;
