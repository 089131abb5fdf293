//! Starts Skep's daemon.

use std::path::Path;

use anyhow::Result;
use skep_harness::Host;

use crate::daemon::{Daemon, Start};
use crate::group::Group;

/// Starts Skep's daemon on its own host with `skep daemon`, without debug messages.
pub(crate) fn start(name: &'static str, binary: &Path) -> Result<Daemon> {
    let mut host = Host::new();
    host.install(binary);
    let mut command = host.command();
    // The directories are given as arguments, so that the harness finds the processes by their command lines.
    command.arg("daemon").arg("--data-root").arg(host.path("data")).arg("--exec-root").arg(host.path("run"));
    let (socket, log) = (host.socket(), host.path("daemon.log"));
    let (client, group) = (binary.to_owned(), Group::new(name)?);
    Daemon::start(Start { name, command, client, socket, log, group, place: Box::new(host) })
}
