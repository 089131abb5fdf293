//! Docker's own daemon, in namespaces like those of a test's host.

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use crate::api::Api;
use crate::leftovers;
use crate::namespace::{Namespaces, stem};
use crate::wait::until;

/// The path of the daemon in Debian's package docker.io.
const DOCKERD: &str = "/usr/sbin/dockerd";
/// Enters the network namespace. `ip netns exec` is not used, because it mounts a new /sys, which hides the
/// cgroups. The daemon gets its own mount and UTS namespaces, so that no mounts stay behind, and neither does
/// the key that it writes to /etc/docker.
const ENTER: &str = "hostname \"$1\" && shift && mkdir -p /etc/docker && mount -t tmpfs none /etc/docker && \
                     exec nsenter --net=\"$0\" \"$@\"";

/// A running dockerd with its own containerd. Everything is removed when this is dropped.
#[derive(Debug)]
pub struct Dockerd {
    daemon: Child,
    /// The name of its containers' cgroup, below `skep` like those of Skep's daemons.
    instance: String,
    directory: TempDir,
    _namespaces: Option<Namespaces>,
    _run: RunDirectory,
}

impl Dockerd {
    /// With this variable, a task does not pull its image.
    pub const OFFLINE: &str = "DOCKER_SERVICE_PREFER_OFFLINE_IMAGE";

    /// The command that runs this dockerd with this host name and network namespace. All its files are below
    /// `directory`, including its socket `docker.sock`. Its containers are in the cgroup `containers`.
    pub fn command(
        dockerd: &Path,
        name: &str,
        namespace: &Path,
        directory: &Path,
        containers: &str,
    ) -> Command {
        let path = |name: &str| directory.join(name);
        let mut command = Command::new("unshare");
        command.args(["--mount", "--uts", "sh", "-c", ENTER]).arg(namespace).arg(name).arg(dockerd);
        // It finds containerd and runc there.
        command.env("PATH", path_with(dockerd));
        command.arg("--data-root").arg(path("data")).arg("--exec-root").arg(path("exec"));
        command.arg("--pidfile").arg(path("docker.pid"));
        command.arg("--host").arg(format!("unix://{}", path("docker.sock").display()));
        command.arg("--cgroup-parent").arg(containers);
        // Without this variable, every task first asks a registry that does not exist.
        command.env(Self::OFFLINE, "1");
        command
    }

    /// Starts the daemon and waits until it answers.
    ///
    /// # Panics
    /// If it ends instead.
    pub fn started() -> Self {
        let namespaces = Namespaces::new();
        Self::start(&namespaces.host(), Some(namespaces))
    }

    /// The same in the network namespace of a host, so that the two compete for its ports.
    pub fn beside(host: &crate::Host) -> Self {
        Self::start(&host.namespaces().host(), None)
    }

    fn start(namespace: &Path, namespaces: Option<Namespaces>) -> Self {
        let directory = tempfile::Builder::new().prefix("skep-docker-").tempdir().expect("a directory");
        let instance = stem();
        let log = directory.path().join("daemon.log");
        let mut command = Self::command(
            Path::new(DOCKERD),
            "host",
            namespace,
            directory.path(),
            &format!("/skep/{instance}"),
        );
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(File::create(&log).expect("a log"));
        let daemon = command.spawn().expect("dockerd starts");
        let mut own = Self { daemon, instance, directory, _namespaces: namespaces, _run: RunDirectory };
        until("dockerd answers", || {
            let ended = own.daemon.try_wait().ok().flatten();
            assert!(ended.is_none(), "dockerd ended: {}", std::fs::read_to_string(&log).unwrap_or_default());
            Api::new(own.socket()).answers().then_some(())
        });
        own
    }

    /// The API's socket.
    pub fn socket(&self) -> PathBuf {
        self.directory.path().join("docker.sock")
    }
}

impl Drop for Dockerd {
    fn drop(&mut self) {
        // The daemon would give each container its grace period.
        let api = Api::new(self.socket());
        let containers = api.get("/containers/json").unwrap_or_default();
        for id in containers.as_array().into_iter().flatten().filter_map(|container| container["Id"].as_str())
        {
            drop(api.delete(&format!("/containers/{id}?force=1")));
        }
        // An error means that the process has already ended.
        let _ = kill(Pid::from_raw(self.daemon.id().cast_signed()), Signal::SIGTERM);
        for _ in 0..1000 {
            if self.daemon.try_wait().is_ok_and(|status| status.is_some()) {
                break;
            }
            std::thread::sleep(Duration::from_millis(30));
        }
        // Its containerd and their helpers have the directory in their command lines.
        for pid in leftovers::processes(self.directory.path()) {
            let _ = kill(Pid::from_raw(pid), Signal::SIGKILL);
        }
        drop(self.daemon.wait());
        leftovers::remove_cgroups(&self.instance);
    }
}

/// This process's `PATH`, after the directory of a program.
pub fn path_with(program: &Path) -> OsString {
    let mut path = OsString::from(program.parent().unwrap_or(program));
    path.push(":");
    path.push(std::env::var_os("PATH").unwrap_or_default());
    path
}

/// dockerd always creates an empty /run/docker/plugins, wherever its own directories are. This removes it
/// when dropped, unless it is in use.
#[derive(Debug)]
pub struct RunDirectory;

impl Drop for RunDirectory {
    fn drop(&mut self) {
        for path in ["/run/docker/plugins", "/run/docker"] {
            drop(std::fs::remove_dir(path));
        }
    }
}
