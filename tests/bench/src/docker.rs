//! Starts Docker's daemon.

use anyhow::Result;
use skep_harness::{Dockerd, Namespaces, RunDirectory};

use crate::daemon::{Daemon, Start};
use crate::group::Group;

/// Starts Docker's daemon with its own containerd, in namespaces like those of Skep.
pub(crate) fn start() -> Result<Daemon> {
    let directory = tempfile::Builder::new().prefix("skep-bench-docker-").tempdir()?;
    let namespaces = Namespaces::new();
    let group = Group::new("docker")?;
    let path = |name: &str| directory.path().join(name);
    let (socket, log) = (path("docker.sock"), path("daemon.log"));
    let command =
        Dockerd::command("skep-bench-docker", &namespaces.host(), directory.path(), &group.containers());
    let place = Box::new((RunDirectory, namespaces, directory));
    Daemon::start(Start { name: "Docker", command, socket, log, group, place })
}
