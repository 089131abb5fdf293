//! BuildKit's protocol, as far as Docker's clients use it for a Dockerfile. Skep's own builder does the work.
//!
//! A client upgrades two connections to gRPC. On `POST /grpc` it calls the daemon, and on `POST /session` the daemon calls
//! it: for files, secrets and logins. The reference is the `.proto` files of moby/buildkit and tonistiigi/fsutil.
//!
//! ```text
//! upgrade.rs    the two calls that turn a connection into gRPC
//! control.rs    the calls that a client makes
//! jobs.rs       what the calls of one build share
//! options.rs    reads the options of a build
//! solve.rs      gets a build's files, and starts it
//! keys.rs       the secrets and logins of a client; client_files.rs reads its Dockerfile and contexts
//! progress.rs   the progress in BuildKit's form
//! sessions.rs   the sessions that are open
//! tunnel.rs     a session inside a call, in place of a connection of its own
//! session.rs    the calls that the daemon makes
//! transfer.rs   receives a directory, as a tar archive
//! messages.rs   the messages, with the fields that are used here
//! ```

pub(crate) mod client_files;
mod control;
mod jobs;
pub(crate) mod keys;
pub(crate) mod messages;
mod options;
mod progress;
mod session;
mod sessions;
mod solve;
mod transfer;
mod tunnel;
mod upgrade;

pub(crate) use progress::Vertices;
pub(crate) use sessions::Sessions;
pub(crate) use solve::{Builder, ContextSource, start};
pub(crate) use upgrade::{grpc, session};
