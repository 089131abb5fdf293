//! `skep daemon`, and what other commands need to know of this host's daemon.

mod command;
mod settings;
mod start;
mod this_host;
mod tls;
mod ulimits;

pub(crate) use command::{Daemon, has_usual_directories};
pub use settings::{DaemonSettings, TlsPaths};
pub(crate) use start::start_daemon;
pub(crate) use this_host::refuse_other_daemon;
