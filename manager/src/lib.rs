//! A manager: a member of Raft with a replica of the cluster's state, and the servers that agents and users
//! talk to. While it leads, it also runs the planners and the dispatcher. It knows nothing about containers.
//!
//! Each entry uses only those below it.
//!
//! ```text
//! recovery/      goes on after most managers were lost; backups of the swarm's state
//! manager.rs     a manager with its network port
//! grpc/          that port, and a server for each kind of call
//! core.rs        a manager without a port, for the simulator
//! leader.rs      the leader's background work: the dispatcher and the planners (crate skep-plan)
//! alerts/        sends the doctor's findings to receivers
//! backups/       keys of backup targets; scheduled saves and verifications
//! ca/            joining, and the certificates of nodes
//! controlapi/    users' changes; crate skep-intent decides those for services, stacks and nodes
//! dispatcher/    the agents' sessions
//! doctor/        `skep doctor`
//! routes/        what the nodes' proxies serve; their certificates; canaries
//! images/        which node has an image that no registry has
//! relay/         users' calls to single nodes
//! access/        what a role may write and see; the audit log; autolock
//! consensus/     replicates the store through Raft, and finds the leader
//! ```

pub mod access;
pub mod alerts;
pub mod backups;
pub mod ca;
mod consensus;
pub mod controlapi;
mod core;
mod dispatcher;
pub mod doctor;
mod grpc;
pub mod images;
mod leader;
mod manager;
#[cfg(test)]
mod objects_test;
mod peer_versions;
mod recovery;
pub mod relay;
pub mod routes;

pub use access::autolock::{LockSetting, Locking};
pub use consensus::contacts::{ContactError, Contacts, NoLeader};
pub use consensus::leader_calls::LeaderCalls;
pub use consensus::quorum::{LostQuorum, Quorum};
pub use controlapi::{
    ContentKind, ContentRotated, ContentsDeployed, ControlApi, ControlError, GivenRoot, RevisionRequest,
    Rotation, ServiceRequest, StackDeployed, StackRequest, StackRolledBack, Updates, check_backup_target,
    find_backup_target, find_revision, find_volume, is_leaving,
};
pub use core::{BootstrapError, Core};
pub use dispatcher::{Arrival, DispatchError, Dispatcher, Needed, attachments, needed};
pub use grpc::api_clients::{ApiClient, ApiClients, Throttle};
#[cfg(feature = "testing")]
pub use grpc::wire;
pub use manager::{Manager, ManagerError, ManagerOptions, raft_directory};
pub use recovery::lost_quorum::{RecoverError, Survivor, recover};
pub use recovery::state_backup::{BackupError, RestoredSwarm, RestoringNode, begin_restored, restore};
pub use skep_access::{Binding, Proof};
pub use skep_intent as intent;
pub use skep_log::{Key as LogKey, Keys as LogKeys};
pub use skep_plan::{
    Delays, PreStartSteps, ProjectOrigin, Refusal, RollbackOptions, StackState, Staleness, Verdict,
    begins_with_canary, copied_files, current_revision, current_run, depends_on, explain, fit_together,
    fits_elsewhere, gave_up, groups, health, is_host_path, recorded_spec, rollback_advice, rollback_target,
    runs_once, serving_release, stack_state, stranded_by_drain, unfinished_tasks, unplaceable,
    update_config_of, user_of, way_back,
};
pub use skep_raft::{Metrics as RaftMetrics, ReadError, RekeyError};
pub use skep_store::{ProposeError, Store, View};
pub use skep_wire::Certified;
