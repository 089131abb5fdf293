//! The Engine API on a Unix socket and the managers' port, which is Skep's only public API.
//!
//! Each directory uses only those below it:
//!
//! ```text
//! server/       accepts connections; router.rs lists the calls with the role that each needs
//! resources/    answers the calls, a directory for each kind of object
//! monitoring/   explanations (`skep why`), the dashboard's overview, metrics
//! plan/         what a deployment would change
//! logs/, exec/, buildkit/, events/   the calls that stream
//! relay/        calls to the API of other nodes
//! access/       who calls, what the route allows, and the audit log
//! views/        lookups and descriptions that several calls share
//! context/      what every call gets: the caller and the swarm
//! http/         parameters, bodies, error responses, API versions
//! host/         the traits that the node implements for the API
//! ```

#![expect(clippy::disallowed_types, reason = "never simulated")]
#![cfg_attr(any(test, feature = "testing"), expect(clippy::disallowed_methods, reason = "never simulated"))]

mod access;
pub mod backup_catalog;
mod buildkit;
mod context;
mod events;
mod exec;
mod host;
mod http;
mod logs;
mod monitoring;
mod plan;
mod relay;
mod resources;
mod server;
mod views;

#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use context::api::SWARM_LOCKED;
pub use host::builds::{BuildEvent, BuildEvents, BuildFile, BuildHost, BuildKeys, ImageBuild};
pub use host::containers::{Console, ContainerHost, ExecHost, LifecycleHost, Processes};
pub use host::daemon::{DaemonFacts, DaemonHost, HostCheck};
pub use host::error::{HostError, HostErrorKind};
pub use host::files::{ContainerCommit, DiskUse, FileHost, FilesUpload};
pub use host::images::ImageHost;
pub use host::logs::{LogLine, LogOptions, LogOrigin, LogStream};
pub use host::monitoring::MonitoringHost;
pub use host::networks::NetworkHost;
pub use host::parts::Host;
pub use host::registries::{ImageOrigin, ImagePull, ImagePush, RegistryHost, TransferLines};
pub use host::streams::{Download, Upload};
pub use host::swarm::{Member, MembershipHost, SwarmHost, SwarmState};
pub use host::volumes::VolumeHost;
pub use monitoring::metrics::serve_metrics;
pub use server::remote::RemoteClient;
pub use server::sockets::serve;
