//! Podman, as a peer for the engine.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use skep_harness::Namespaces;
use tempfile::TempDir;

use crate::command::{apart, timed};
use crate::group::Group;
use crate::image;
use crate::sides::PODMAN;

/// Without systemd, and with no locks in the machine's shared memory.
const SETTINGS: &str = "[engine]\ncgroup_manager = 'cgroupfs'\nevents_logger = 'file'\nlock_type = 'file'\n";

/// Podman with a network namespace and directories of its own, and with the image imported.
#[derive(Debug)]
pub(crate) struct Podman {
    program: PathBuf,
    group: Group,
    namespaces: Namespaces,
    directory: TempDir,
}

impl Podman {
    pub(crate) fn new(program: &Path) -> Result<Self> {
        let directory = tempfile::Builder::new().prefix("skep-bench-podman-").tempdir()?;
        std::fs::write(directory.path().join("containers.conf"), SETTINGS)?;
        std::fs::write(directory.path().join("image.tar"), image::archive()?)?;
        let (group, namespaces) = (Group::new(PODMAN)?, Namespaces::new());
        let own = Self { program: program.canonicalize()?, group, namespaces, directory };
        own.timed(&["import", "image.tar", image::NAME])?;
        Ok(own)
    }

    /// The file of its network namespace.
    pub(crate) fn namespace(&self) -> PathBuf {
        self.namespaces.host()
    }

    /// The seconds for `run --rm` of `true`, on its default network.
    pub(crate) fn run(&self) -> Result<f64> {
        let parent = format!("--cgroup-parent={}", self.group.containers());
        self.timed(&["run", "--rm", "--pull=never", &parent, image::NAME, "true"])
    }

    /// The seconds for a command.
    pub(crate) fn timed(&self, arguments: &[&str]) -> Result<f64> {
        let path = |name: &str| self.directory.path().join(name);
        let mut command = Command::new(&self.program);
        for name in ["root", "runroot", "tmpdir", "network-config-dir"] {
            command.arg(format!("--{name}")).arg(path(name));
        }
        command.env("CONTAINERS_CONF_OVERRIDE", path("containers.conf")).env("TMPDIR", path(""));
        command.env("PATH", skep_harness::path_with(&self.program)).current_dir(path("")).args(arguments);
        Namespaces::inside(&self.namespace(), || apart(|| timed(&mut command)))
    }
}
