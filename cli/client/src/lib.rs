//! A client of the daemon's API.
//!
//! ```text
//! connection.rs   calls, streams and uploads
//! connections.rs  opens connections, and uses them again
//! endpoint.rs     the daemon's address: a socket, ssh (ssh.rs) or a port with TLS (tls.rs)
//! managers.rs     or the managers of a swarm; swarm.rs: what commands do differently with those
//! ssh_managers.rs the managers that stand in for the host of a context
//! liveness.rs     ends the connections to a daemon that has stopped answering; hung_daemon.rs: when a single one has
//! daemon_version.rs refuses a daemon that is too old
//! remembered.rs   reads ahead, and asks for each list only once
//! consent.rs      what the user has agreed to
//! other_engine.rs calls Docker's daemon, for imports and migrations
//! shell.rs        runs scripts on a host over ssh
//! contexts/        daemons with names, and which one a command is for
//! failure.rs      why a call, or a command made of calls, failed; remote_failure.rs: on the other side of ssh
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod address;
mod body;
mod body_writer;
mod config_directory;
mod connection;
mod connections;
mod consent;
pub mod contexts;
mod daemon_version;
mod doubt;
mod endpoint;
mod failure;
mod filters;
mod hung_daemon;
mod lines;
mod liveness;
mod logs;
mod managers;
mod other_engine;
mod query;
mod remembered;
mod remote_failure;
mod shell;
mod socket_advice;
mod ssh;
mod ssh_managers;
mod ssh_stream;
mod swarm;
mod text_file;
mod tls;
mod tls_material;

pub use body::{Body, body_from, body_from_stdin};
pub use body_writer::{BodyWriter, body_written};
pub use config_directory::{cache_directory, config_directory};
pub use connection::{Client, Nothing};
pub use consent::Ask;
pub use failure::Failure;
pub use filters::Filters;
pub use lines::TaskLine;
pub use logs::{Channel, Frames, LogReader};
pub use managers::SCHEME as SWARM_SCHEME;
pub use other_engine::Engine;
pub use query::Query;
pub use remote_failure::RemoteFailure;
pub use shell::{Printed, Shell, Sudo};
pub use ssh_managers::Scope;
pub use swarm::with_port;
pub use text_file::read_text;
pub use tls_material::{TlsFlags, TlsMaterial};
