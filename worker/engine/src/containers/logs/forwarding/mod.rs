//! Sends containers' output to log servers: the log drivers `syslog`, `gelf` and `journald`.
//!
//! The lines are read from the container's log file, so that none is lost when the daemon or the server
//! restarts, and `logs` works as with any other driver.

mod forward;
mod gelf;
mod journald;
pub(crate) mod options;
mod sender;
mod server;
pub(crate) mod syslog;

pub use server::SyslogServer;
