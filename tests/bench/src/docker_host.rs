//! A host with Docker's daemon, on a switch.

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use anyhow::{Result, bail};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::json;
use skep_harness::{Api, Dockerd, Namespaces, RunDirectory, Switch};
use tempfile::TempDir;

use crate::failover::machine::{Machine, freeze};
use crate::group::Group;
use crate::patience::until;

/// Pause between checks whether something has ended, and their maximum number.
const END_PAUSE: Duration = Duration::from_millis(30);
const END_LOOKS: u32 = 1000;

/// A host with Docker's daemon on a switch. Everything is removed when this is dropped.
#[derive(Debug)]
pub(crate) struct DockerHost {
    name: String,
    dockerd: PathBuf,
    /// The registry that it pulls from, without TLS.
    registry: Option<String>,
    child: Option<Child>,
    // Fields are dropped in this order: the group after the processes have ended, then namespaces and
    // directories.
    group: Group,
    namespaces: Namespaces,
    directory: TempDir,
    _run: RunDirectory,
}

impl DockerHost {
    /// A host whose daemon is not running yet.
    pub(crate) fn on(switch: &Switch, number: u8, dockerd: &Path) -> Result<Self> {
        Ok(Self {
            name: format!("host{number}"),
            dockerd: dockerd.to_owned(),
            registry: None,
            child: None,
            group: Group::new(&format!("docker{number}"))?,
            namespaces: Namespaces::on(switch, number),
            directory: tempfile::Builder::new().prefix("skep-bench-docker-").tempdir()?,
            _run: RunDirectory,
        })
    }

    /// Lets its tasks pull from a registry, from the daemon's next start on.
    pub(crate) fn use_registry(&mut self, address: &str) {
        self.registry = Some(address.to_owned());
    }

    /// A command of Docker's client on this host, with buildx. The arguments are separated by spaces.
    pub(crate) fn client(&self, line: &str) -> Result<Command> {
        let settings = self.directory.path().join("client");
        std::fs::create_dir_all(&settings)?;
        std::fs::write(
            settings.join("config.json"),
            json!({ "cliPluginsExtraDirs": [self.dockerd.parent()] }).to_string(),
        )?;
        let mut command = Command::new("nsenter");
        command
            .arg(format!("--net={}", self.namespaces.host().display()))
            .arg(self.dockerd.with_file_name("docker"));
        command
            .env("DOCKER_CONFIG", settings)
            .env("DOCKER_HOST", format!("unix://{}", self.socket().display()));
        command.args(line.split(' '));
        Ok(command)
    }

    fn signal_all(&self, signal: Signal) {
        for process in self.group.all_processes() {
            // An error means that the process has already ended.
            let _ = kill(Pid::from_raw(process.cast_signed()), signal);
        }
    }

    /// Waits until all its processes have ended. Returns false if that takes too long.
    fn ended(&mut self) -> bool {
        for _ in 0..END_LOOKS {
            let child =
                self.child.as_mut().is_none_or(|child| child.try_wait().is_ok_and(|ended| ended.is_some()));
            if child && self.group.all_processes().is_empty() {
                self.child = None;
                return true;
            }
            std::thread::sleep(END_PAUSE);
        }
        false
    }
}

impl Machine for DockerHost {
    fn socket(&self) -> PathBuf {
        self.directory.path().join("docker.sock")
    }

    fn address(&self) -> Ipv4Addr {
        self.namespaces.address()
    }

    fn start(&mut self) -> Result<()> {
        let log = self.directory.path().join("daemon.log");
        let messages = File::options().create(true).append(true).open(log)?;
        let mut command = Dockerd::command(
            &self.dockerd,
            &self.name,
            &self.namespaces.host(),
            self.directory.path(),
            &self.group.containers(),
        );
        if let Some(registry) = &self.registry {
            command.arg(format!("--insecure-registry={registry}")).env_remove(Dockerd::OFFLINE);
        }
        let mut child = self.group.spawn(&mut command, messages)?;
        let api = Api::new(self.socket());
        until("dockerd answers", END_PAUSE, || match child.try_wait()? {
            Some(status) => bail!("dockerd ended: {status}\n{}", self.log()),
            None => Ok(api.answers().then_some(())),
        })?;
        self.child = Some(child);
        Ok(())
    }

    fn kill(&mut self) -> Result<()> {
        if let Some(mut child) = self.child.take() {
            child.kill()?;
            child.wait()?;
        }
        Ok(())
    }

    fn stop(&mut self) -> Result<()> {
        let Some(mut child) = self.child.take() else { return Ok(()) };
        kill(Pid::from_raw(child.id().cast_signed()), Signal::SIGTERM)?;
        until("dockerd ends", END_PAUSE, || Ok(child.try_wait()?.map(drop)))
    }

    fn kill_everything(&mut self) -> Result<()> {
        until("all of Docker is dead", Duration::from_millis(5), || {
            self.signal_all(Signal::SIGKILL);
            if let Some(child) = &mut self.child {
                child.wait()?;
            }
            self.child = None;
            Ok(self.group.all_processes().is_empty().then_some(()))
        })
    }

    fn set_frozen(&self, frozen: bool) -> Result<()> {
        self.child.as_ref().map_or(Ok(()), |child| freeze(child.id(), frozen))
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join("daemon.log")).unwrap_or_default()
    }
}

impl Drop for DockerHost {
    fn drop(&mut self) {
        self.signal_all(Signal::SIGCONT);
        self.signal_all(Signal::SIGTERM);
        if !self.ended() {
            eprintln!("Docker on {} did not end and is killed", self.name);
            self.signal_all(Signal::SIGKILL);
            self.ended();
        }
    }
}
