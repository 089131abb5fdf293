//! The computer of a user who manages servers.

use std::fs::{self, File};
use std::io::Write;
use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use crate::binary::{skep_binary, workspace};
use crate::host::{Ran, ran};
use crate::leftovers;
use crate::wait::output_in_time;

/// ssh takes its home directory from `/etc/passwd`, so it is told where its configuration is.
const SETUP: &str = r#"
mkdir .ssh bin
ssh-keygen -q -t ed25519 -N '' -f .ssh/key
printf '%s\n' "IdentityFile $PWD/.ssh/key" "UserKnownHostsFile $PWD/.ssh/known_hosts" 'StrictHostKeyChecking yes' > .ssh/config
printf '#!/bin/sh\nexec /usr/bin/ssh -F %s "$@"\n' "$PWD/.ssh/config" > bin/ssh
chmod 755 bin/ssh
chown -R 65534 ."#;

/// A user without root, with `skep`, the real ssh and a key, but no daemon.
#[derive(Debug)]
pub struct Laptop {
    home: TempDir,
    namespace: PathBuf,
}

impl Laptop {
    /// A laptop in this network namespace.
    ///
    /// # Panics
    /// If ssh is missing.
    pub fn new(namespace: PathBuf) -> Self {
        let home = tempfile::Builder::new().prefix("skep-laptop-").tempdir().expect("a directory");
        fs::set_permissions(home.path(), fs::Permissions::from_mode(0o755)).expect("its own directory");
        ran(&output_in_time(Command::new("sh").args(["-ec", SETUP]).current_dir(home.path()))).ok();
        fs::copy(skep_binary(), home.path().join("bin/skep")).expect("the program");
        Self { home, namespace }
    }

    pub fn public_key(&self) -> PathBuf {
        self.path(".ssh/key.pub")
    }

    /// Makes the program `dying`, a version of Skep whose daemon ends at once with "out of order".
    pub fn make_dying_program(&self) {
        let source = workspace().join("tests/harness/server/dying.c");
        ran(&output_in_time(Command::new("cc").arg("-o").arg(self.path("dying")).arg(source))).ok();
    }

    /// Adds a host to ssh's configuration and known hosts.
    pub fn introduce(&self, name: &str, address: Ipv4Addr, host_key: &str) {
        self.append(".ssh/config", &format!("Host {name}\n  HostName {address}\n"));
        self.append(".ssh/known_hosts", &format!("{address} {}\n", host_key.trim()));
    }

    /// # Panics
    /// If the file cannot be written.
    pub fn append(&self, name: &str, text: &str) {
        let file = File::options().create(true).append(true).open(self.path(name));
        file.and_then(|mut file| file.write_all(text.as_bytes())).expect("a file");
    }

    /// A path in the home directory, where commands run.
    pub fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.home.path().join(name)
    }

    /// Runs a line of the shell.
    pub fn run(&self, line: &str) -> Ran {
        ran(&output_in_time(&mut self.command(line)))
    }

    /// The same for the caller to start.
    pub fn command(&self, line: &str) -> Command {
        let mut command = Command::new("nsenter");
        command.arg(format!("--net={}", self.namespace.display()));
        command.args(["--setuid", "65534", "--setgid", "65534", "sh", "-ec", line]);
        command.env_clear().env("HOME", self.home.path()).env("SHELL", "/bin/sh");
        command.env("PATH", format!("{}:/usr/bin:/bin", self.path("bin").display()));
        command.current_dir(self.home.path()).stdin(Stdio::null());
        command
    }
}

impl Drop for Laptop {
    /// ssh's shared connections would stay for a minute.
    fn drop(&mut self) {
        for pid in leftovers::processes(self.home.path()) {
            let _ = kill(Pid::from_raw(pid), Signal::SIGTERM);
        }
    }
}
