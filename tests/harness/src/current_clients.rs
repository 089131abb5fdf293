//! Runs current versions of Docker's CLI, Compose, buildx and Traefik against a host. `tests/prepare --all` downloads them.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::binary::workspace;
use crate::host::{Host, Ran, ran};
use crate::wait::output_in_time;

/// The programs that Docker's CLI finds as `docker compose` and `docker buildx`.
const PLUGINS: [&str; 2] = ["docker-compose", "docker-buildx"];

impl Host {
    /// Runs Docker's current CLI on this host, in `directory`. `compose` and `buildx` are among its commands.
    ///
    /// # Panics
    /// If it cannot be started, or hangs.
    pub fn docker(&self, directory: &Path, arguments: &[&str]) -> Ran {
        let mut command = self.current_client("docker");
        ran(&output_in_time(command.current_dir(directory).args(arguments).stdin(Stdio::null())))
    }

    /// A command for `docker`, `docker-compose`, `docker-buildx`, `traefik` or an absolute path, which the caller starts. It runs in
    /// this host's namespaces, and its environment has only this host's socket, home and variables.
    ///
    /// # Panics
    /// If the home directory cannot be written.
    pub fn current_client(&self, name: &str) -> Command {
        let home = self.path("home");
        let plugins = home.join(".docker/cli-plugins");
        std::fs::create_dir_all(&plugins).expect("a directory for plugins");
        for plugin in PLUGINS {
            // An error means that an earlier call has made the link.
            drop(std::os::unix::fs::symlink(program(plugin), plugins.join(plugin)));
        }
        let mut command = Command::new(program(name));
        command.env_clear().env("HOME", home).env("PATH", format!("{}:/usr/bin:/bin", program("").display()));
        command.env("DOCKER_HOST", format!("unix://{}", self.socket().display()));
        self.enter(&mut command);
        command
    }
}

fn program(name: &str) -> PathBuf {
    workspace().join("target/current-clients/bin").join(name)
}
