//! A manager: a member of Raft with a replica of the cluster's state, and the servers that agents and users
//! talk to. While it leads, it also runs the planners and the dispatcher. It knows nothing about containers.
//!
//! ```text
//! manager.rs       a manager with its network port; server.rs, authorize.rs: who may call what
//! core.rs          a manager without a port, for the simulator
//!   ├─ replica.rs      the store's side of Raft: applies commands, writes snapshots (compaction.rs: when)
//!   ├─ proposer.rs     writes, from any manager; quorum.rs: up-to-date reads
//!   ├─ format.rs       which data format all managers can read
//!   └─ leader.rs       the leader's background work
//!        ├─ dispatcher/   the agents' sessions
//!        ├─ members.rs    Raft's members
//!        └─ the planners  (crate skep-plan)
//! contacts.rs      how a member finds the leader
//! controlapi/      users' changes
//! ca/              certificates: joining and renewal
//! relay/           users' calls to single nodes
//! images/          which node has an image that no registry has
//! routes/          what the nodes' proxies serve; certificates and canaries
//! doctor/          `skep doctor`
//! locking.rs       autolock
//! recover.rs       goes on after most managers were lost
//! backup.rs        backups of the whole swarm
//! status.rs        errors as gRPC statuses, and back
//! transport.rs, raft_server.rs, leader_calls.rs   managers among themselves
//!   └─ raft_link.rs, call_stream.rs, forwarding.rs, raft_thread.rs   their connections, and who serves them
//! ```

pub mod access;
mod authorize;
mod backup;
pub mod backups;
pub mod ca;
mod call_stream;
mod clients;
mod compaction;
mod connection;
mod contacts;
pub mod controlapi;
mod core;
mod dispatcher;
pub mod doctor;
mod format;
mod forwarding;
pub mod images;
mod leader;
mod leader_calls;
mod locking;
mod manager;
mod members;
#[cfg(test)]
mod objects_test;
mod proposer;
mod quorum;
mod raft_link;
mod raft_server;
mod raft_thread;
mod recover;
pub mod relay;
mod replica;
pub mod routes;
mod server;
mod status;
mod transport;
#[cfg(feature = "testing")]
pub mod wire;

pub use backup::{BackupError, RestoredSwarm, RestoringNode, restore};
pub use clients::{ApiClient, ApiClients, Throttle};
pub use contacts::{ContactError, Contacts, NoLeader};
pub use controlapi::{
    ContentKind, ContentRotated, ContentsDeployed, ControlApi, ControlError, GivenRoot, RevisionRequest,
    Rotation, ServiceRequest, StackDeployed, StackRequest, StackRolledBack, Updates, check_backup_target,
    find_backup_target, find_revision, find_volume, is_leaving,
};
pub use core::{BootstrapError, Core};
pub use dispatcher::{Arrival, DispatchError, Dispatcher, Needed, attachments, needed};
pub use leader_calls::LeaderCalls;
pub use locking::{LockSetting, Locking};
pub use manager::{Manager, ManagerError, ManagerOptions, raft_directory};
pub use quorum::Quorum;
pub use recover::{RecoverError, Survivor, recover};
pub use skep_access::{Binding, Proof};
pub use skep_log::{Key as LogKey, Keys as LogKeys};
pub use skep_plan::{
    Delays, Refusal, StackState, Staleness, Verdict, current_revision, current_run, explain, fit_together,
    groups, health, recorded_spec, rollback_target, serving_release, stack_state, stranded_by_drain,
    unfinished_tasks, unplaceable, user_of,
};
pub use skep_raft::{Metrics as RaftMetrics, ReadError, RekeyError};
pub use skep_store::{ProposeError, Store, View};
pub use skep_wire::Certified;
