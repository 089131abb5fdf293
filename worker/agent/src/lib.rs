//! The agent of a node. It keeps a session with the leading manager, stores the node's assignments on disk,
//! runs each task through the executor, and repeats status reports until managers have them.
//!
//! It only uses the executor's traits and knows nothing about the engine or containers. Tasks keep running
//! without any manager, and also when the agent restarts.
//!
//! ```text
//! agent.rs                                 resumes the stored tasks, then keeps a session
//! session.rs                               one session: applies updates in the order network, disk, tasks; sends heartbeats and reports
//! tasks.rs                                 all tasks; task_manager.rs: one task, from step to step
//! local_restarts.rs, contact.rs            restarts of tasks while no manager answers
//! reporter.rs                              the newest status of each task, until managers have it
//! records.rs, table_writer.rs, storage.rs  assignments and endpoint tables on disk
//! disk.rs                                  whether the node can write
//! lease.rs                                 the lease of tasks that fail over automatically
//! writers.rs                               makes a task wait for the last writer of its volumes
//! volume_orders.rs                         orders to copy, save and restore volumes
//! ranges.rs                                reports the host's addresses and routes
//! restart_notice.rs                        tells the leader that the daemon will be back
//! calls.rs                                 users' calls to this node
//! diagnosis.rs                             measurements for `skep doctor`
//! grpc.rs                                  the connection to a manager
//! ```

mod agent;
mod calls;
mod contact;
mod diagnosis;
mod disk;
mod grpc;
mod lease;
mod local_restarts;
mod manager;
mod ranges;
mod records;
mod reporter;
mod restart_notice;
mod session;
mod storage;
mod table_writer;
mod task_context;
mod task_manager;
mod tasks;
mod volume_orders;
mod writers;

#[cfg(test)]
mod agent_test;
#[cfg(test)]
mod local_restarts_test;
#[cfg(test)]
mod restart_notice_test;

pub use agent::{Agent, AgentOptions};
pub use grpc::GrpcManager;
pub use manager::{Greeting, Manager, Managers, SessionError, Updates};
pub use restart_notice::RestartNotice;
pub use skep_executor::VolumeWorker;
#[cfg(any(test, feature = "testing"))]
pub use storage::MemoryStorage;
pub use storage::{StorageError, StoredState, TaskStorage};
