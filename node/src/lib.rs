//! The daemon: a worker and, if that is its role, a manager, with the API's socket.
//!
//! Each directory uses only those below it:
//!
//! ```text
//! daemon/         the process: start, sockets, signals, systemd, reload, purge
//! api/            implements the API's traits for this node
//! housekeeping/   limits the disk space of images, and records usage
//! ```
//!
//! The node's engine and its place in a swarm are in the crate `base`.

mod api;
mod daemon;
mod housekeeping;

pub use daemon::process::limit_thread_caches;
pub use daemon::purge::purge;
pub use daemon::run::run;
pub use skep_engine::missing_kernel_features;
pub use skep_logstore::LogLimits;
pub use skep_node_base::config::options::{DaemonOptions, TlsFiles};
pub use skep_node_base::error::DaemonError;
pub use skep_registry::Settings as RegistrySettings;
pub use skep_transfer::TransferSettings;

pub use skep_engine::INVALID_CONFIGURATION;
