//! Raft, the protocol by which managers agree on a common log. This is the only crate that uses openraft.
//!
//! The crate replicates opaque bytes. Its owner provides a [`StateMachine`] (what a command does), a
//! [`Transport`] (how a message reaches another manager) and a disk. It gets a [`RaftNode`], which proposes
//! commands, knows the leader, and says with every failure whether the command may still be applied. The log
//! on disk comes from `skep_log`; all entries that wait at the same time share one sync. A snapshot is one
//! sealed file beside the log.
//!
//! Every message carries the cluster's id and its epoch. A recovery from the loss of most managers raises the
//! epoch, so that the managers it left behind cannot form the old cluster again (`fence.rs`). Every message
//! also carries which entries each member is known to have acknowledged, so that a member whose disk was
//! emptied or restored to an older state is detected before it votes (`witness.rs`, [`RaftNode::disk_lost`]).

mod bodies;
mod change;
mod commit_notices;
mod contact;
mod directory;
mod election_backoff;
mod error;
mod fence;
mod idle;
mod leadership;
mod log_cache;
mod log_store;
mod log_writer;
mod machine;
mod message;
mod message_receiver;
mod metrics;
mod network;
mod node;
mod options;
mod proposals;
mod recover;
mod rekey;
mod snapshot_receiver;
mod snapshots;
#[cfg(test)]
mod snapshots_test;
mod spare;
mod spawner;
mod stalled_log;
mod state_machine;
mod transport;
mod types;
mod witness;

#[cfg(feature = "sim")]
pub mod sim;
#[cfg(feature = "testing")]
pub mod testing;

#[cfg(test)]
mod crash_test;
#[cfg(test)]
mod suite_test;

pub use change::ChangeError;
pub use error::{OpenError, ProposeError, ReadError, RekeyError, Stopped};
pub use leadership::{Leader, Leadership};
pub use message::{MessageKind, RaftMessage};
pub use metrics::{MemberState, Metrics, Role};
pub use node::{Proposed, RaftNode};
pub use options::{Options, Timings};
pub use recover::{become_only_member, begin_with};
pub use spawner::{Spawner, Threads};
pub use state_machine::{Committed, SnapshotWriter, StateMachine};
pub use transport::{Transport, TransportError};
pub use types::Member;
