//! Sends containers' output to log servers: the log drivers `syslog`, `gelf` and `journald`.
//!
//! The lines are read from the container's log file, so that none is lost when the daemon or the server
//! restarts, and `logs` works as with any other driver.

mod address;
mod forward;
mod gelf;
mod journald;
mod sender;
mod server;
mod syslog;
mod target;

pub use server::SyslogServer;
pub use target::{ForwardTarget, GelfTarget, JournaldTarget, SyslogTarget};
