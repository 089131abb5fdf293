//! Runs haproxy for comparison.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

/// The path of haproxy in Debian's package.
const PROGRAM: &str = "/usr/sbin/haproxy";

/// haproxy in TCP mode in a host's namespace. It is stopped when this is dropped.
#[derive(Debug)]
pub(crate) struct Haproxy {
    child: Child,
    _directory: TempDir,
}

impl Haproxy {
    /// Starts haproxy, which forwards connections from `listen` to `server`.
    pub(crate) fn start(namespace: &Path, listen: SocketAddr, server: SocketAddr) -> Result<Self> {
        ensure!(
            Path::new(PROGRAM).exists(),
            "there is no haproxy: run tests/prepare --all, or use --no-peers"
        );
        let directory = tempfile::Builder::new().prefix("skep-bench-haproxy-").tempdir()?;
        let file = directory.path().join("haproxy.cfg");
        let text = format!(
            "global\n  maxconn 1000\ndefaults\n  mode tcp\n  timeout connect 5s\n  timeout client 60s\n  timeout server 60s\n\
             listen all\n  bind {listen}\n  server one {server}\n"
        );
        std::fs::write(&file, text)?;
        let name = namespace.file_name().context("a namespace has a name")?;
        // -db keeps haproxy as a single process in the foreground.
        let mut command = Command::new("ip");
        command.args(["netns", "exec"]).arg(name).args([PROGRAM, "-db", "-f"]).arg(&file);
        // Standard error stays visible.
        command.stdin(Stdio::null()).stdout(Stdio::null());
        Ok(Self { child: command.spawn().context("start haproxy")?, _directory: directory })
    }

    /// Its process id.
    pub(crate) fn process(&self) -> u32 {
        self.child.id()
    }
}

impl Drop for Haproxy {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
