//! `skep daemon`, and what other commands need to know of this host's daemon.

mod command;
mod settings;
mod start;
mod this_host;
mod tls;
mod ulimits;

pub use command::{ConfigFile, Daemon, has_usual_directories};
pub use settings::{DaemonSettings, TlsPaths};
pub use start::start_daemon;
pub use this_host::refuse_other_daemon;
