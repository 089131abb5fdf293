//! The daemon: a worker and, if that is its role, a manager, with the API's socket.
//!
//! Each directory uses only those below it:
//!
//! ```text
//! daemon/         the process: start, sockets, signals, systemd, reload, purge
//! api/            implements the API's traits for this node
//! housekeeping/   limits the disk space of images, and records usage
//! membership/     starts, joins and leaves swarms; follows changes of role and certificate
//! state/          the node: its place in a swarm, and its one engine
//! member/         what runs while the node is in a swarm, and its record on disk
//! images/         images that the swarm has in place of a registry
//! proxy/, acme/   the proxy for routes, and its certificates
//! keys/           a member's secrets on disk, and autolock
//! config/         options and directories
//! ```

mod acme;
mod api;
mod config;
mod daemon;
mod error;
mod housekeeping;
mod images;
mod keys;
mod member;
mod membership;
mod proxy;
mod state;

pub use config::options::{DaemonOptions, TlsFiles};
pub use daemon::process::limit_thread_caches;
pub use daemon::purge::purge;
pub use daemon::run::run;
pub use error::DaemonError;
pub use skep_engine::missing_kernel_features;
pub use skep_logstore::LogLimits;
pub use skep_registry::Settings as RegistrySettings;
pub use skep_transfer::TransferSettings;

pub use skep_engine::INVALID_CONFIGURATION;
