//! The daemon's process: its start and end, its sockets, signals and pid file, systemd, reloads, and its removal from the host.

pub(crate) mod audit_syslog;
mod moved_data;
pub(crate) mod pidfile;
pub(crate) mod process;
pub(crate) mod purge;
pub(crate) mod reload;
pub(crate) mod run;
pub(crate) mod signals;
pub(crate) mod sockets;
pub(crate) mod systemd;
pub(crate) mod tls_ports;
