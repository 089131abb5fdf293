//! The Engine API on a Unix socket and the managers' port, which is Skep's only public API.
//!
//! Each directory uses only those below it:
//!
//! ```text
//! server/       accepts connections; router.rs lists the calls with the role that each needs
//! resources/    answers the calls, a directory for each kind of object
//! exec/, buildkit/   the calls that stream in both directions
//! access/       who calls, what the route allows, and the audit log
//! ```
//!
//! Logs, events, explanations and metrics are in the crate `monitoring`, and what all calls stand on is in `base`.

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "never simulated"))]

mod access;
pub mod backup_catalog;
mod buildkit;
mod exec;
mod resources;
mod server;

#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use server::remote::RemoteClient;
pub use server::sockets::serve;
pub use skep_api_base::context::api::SWARM_LOCKED;
pub use skep_api_base::host::builds::{BuildEvent, BuildEvents, BuildFile, BuildHost, BuildKeys, ImageBuild};
pub use skep_api_base::host::containers::{Console, ContainerHost, ExecHost, LifecycleHost, Processes};
pub use skep_api_base::host::daemon::{DaemonFacts, DaemonHost, HostCheck};
pub use skep_api_base::host::error::{HostError, HostErrorKind};
pub use skep_api_base::host::files::{ContainerCommit, DiskUse, FileHost, FilesUpload};
pub use skep_api_base::host::images::ImageHost;
pub use skep_api_base::host::logs::{LogLine, LogOptions, LogOrigin, LogStream};
pub use skep_api_base::host::monitoring::MonitoringHost;
pub use skep_api_base::host::networks::NetworkHost;
pub use skep_api_base::host::parts::Host;
pub use skep_api_base::host::registries::{ImageOrigin, ImagePull, ImagePush, RegistryHost, TransferLines};
pub use skep_api_base::host::streams::{Download, Upload};
pub use skep_api_base::host::swarm::{Member, MembershipHost, SwarmHost, SwarmState};
pub use skep_api_base::host::volumes::VolumeHost;
pub use skep_api_monitoring::monitoring::metrics::serve_metrics;
