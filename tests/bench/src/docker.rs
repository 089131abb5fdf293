//! Starts Docker's daemon.

use std::path::Path;

use anyhow::Result;
use skep_harness::{Dockerd, Namespaces, RunDirectory};

use crate::daemon::{Daemon, Start};
use crate::group::Group;

/// Starts Docker's daemon with its own containerd, in namespaces like those of Skep.
pub(crate) fn start(name: &'static str, dockerd: &Path) -> Result<Daemon> {
    let directory = tempfile::Builder::new().prefix("skep-bench-docker-").tempdir()?;
    let namespaces = Namespaces::new();
    let group = Group::new(name)?;
    let path = |name: &str| directory.path().join(name);
    let (socket, log) = (path("docker.sock"), path("daemon.log"));
    let command =
        Dockerd::command(dockerd, "host", &namespaces.host(), directory.path(), &group.containers());
    let (client, place) = (dockerd.with_file_name("docker"), Box::new((RunDirectory, namespaces, directory)));
    Daemon::start(Start { name, command, client, socket, log, group, place })
}
