//! A daemon to measure, Skep's or Docker's.

use std::any::Any;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::json;
use skep_harness::Namespaces;

use crate::group::Group;
use crate::patience::until;
use crate::{image, memory};
use skep_harness::Api;

/// Prefix length of network subnets. They need room for ten thousand tasks, because Skep gives each task an
/// address, even before it has a node.
const SUBNET_BITS: u32 = 16;
/// Pause between checks whether a daemon has ended, and their maximum number: half a minute in total. After
/// that it is killed.
const END_PAUSE: Duration = Duration::from_millis(30);
const END_LOOKS: u32 = 1000;

/// A daemon of Skep or Docker as the only manager and worker of its swarm, with the image imported.
/// Everything is removed when this is dropped.
#[derive(Debug)]
pub(crate) struct Daemon {
    name: &'static str,
    api: Api,
    client: PathBuf,
    socket: PathBuf,
    child: Child,
    // Fields are dropped in this order: the group after the processes have ended, then directories and
    // namespaces.
    group: Group,
    _place: Box<dyn Any>,
}

/// Everything needed to start a daemon.
#[derive(Debug)]
pub(crate) struct Start {
    /// The name of its side.
    pub(crate) name: &'static str,
    /// The command that runs the daemon in the foreground, in its namespaces.
    pub(crate) command: Command,
    /// The program of its command line.
    pub(crate) client: PathBuf,
    /// The API's socket.
    pub(crate) socket: PathBuf,
    /// The file for the daemon's log.
    pub(crate) log: PathBuf,
    /// The daemon's cgroup. The daemon has not joined it yet.
    pub(crate) group: Group,
    /// The daemon's directories and namespaces, which are dropped after it.
    pub(crate) place: Box<dyn Any>,
}

impl Daemon {
    /// Starts the daemon, creates a swarm and imports the image.
    pub(crate) fn start(start: Start) -> Result<Self> {
        let Start { name, mut command, client, socket, log, group, place } = start;
        let child = group.spawn(&mut command, File::create(&log)?)?;
        let mut own =
            Self { name, api: Api::new(socket.clone()), client, socket, child, group, _place: place };
        own.set_up()
            .with_context(|| format!("{name}: {}", std::fs::read_to_string(&log).unwrap_or_default()))?;
        Ok(own)
    }

    fn set_up(&mut self) -> Result<()> {
        until("the daemon answers", Duration::from_millis(10), || match self.child.try_wait()? {
            Some(status) => bail!("the daemon ended: {status}"),
            None => Ok(self.api.answers().then_some(())),
        })?;
        let swarm = json!({
            "ListenAddr": "0.0.0.0:2377",
            "AdvertiseAddr": format!("{}:2377", Namespaces::HOST),
            "DefaultAddrPool": ["10.0.0.0/8"],
            "SubnetSize": SUBNET_BITS,
        });
        self.api.post("/swarm/init", &swarm)?;
        image::import(&self.api)
    }

    /// The name of its side.
    pub(crate) fn name(&self) -> &'static str {
        self.name
    }

    /// The daemon's process id.
    pub(crate) fn process(&self) -> u32 {
        self.child.id()
    }

    /// The file of its network namespace.
    pub(crate) fn namespace(&self) -> PathBuf {
        format!("/proc/{}/ns/net", self.process()).into()
    }

    pub(crate) fn socket(&self) -> &Path {
        &self.socket
    }

    pub(crate) fn group(&self) -> &Group {
        &self.group
    }

    pub(crate) fn api(&self) -> &Api {
        &self.api
    }

    /// The daemon's own command line, which calls it.
    pub(crate) fn client(&self) -> Command {
        let (mut command, url) = (Command::new(&self.client), format!("unix://{}", self.socket.display()));
        command.env("SKEP_HOST", &url).env("DOCKER_HOST", &url);
        command
    }

    /// The CPU time used by the daemon, everything it has started, and its containers. `container` is a
    /// process of one of the containers.
    pub(crate) fn cpu_used(&self, container: u32) -> Result<Duration> {
        Ok(self.group.used()? + self.group.used_around(container)?)
    }

    /// The proportional set size, in KiB, of the daemon and everything it has started, without the
    /// containers' own processes.
    pub(crate) fn memory_kib(&self) -> Result<f64> {
        memory::proportional_kib(&self.group.processes()?)
    }

    /// The part of [`Self::memory_kib`] that is not the programs' files.
    pub(crate) fn anonymous_kib(&self) -> Result<f64> {
        memory::anonymous_kib(&self.group.processes()?)
    }

    /// Waits until the daemon and everything it has started have ended. Returns false if that takes too long.
    fn ended(&mut self) -> bool {
        for _ in 0..END_LOOKS {
            let child = self.child.try_wait().is_ok_and(|status| status.is_some());
            if child && self.group.processes().unwrap_or_default().is_empty() {
                return true;
            }
            std::thread::sleep(END_PAUSE);
        }
        false
    }

    fn signal(&self, process: u32, signal: Signal) {
        // An error means that the process has already ended.
        let _ = kill(Pid::from_raw(process.cast_signed()), signal);
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        self.signal(self.child.id(), Signal::SIGTERM);
        for _ in 0..END_LOOKS {
            if self.child.try_wait().is_ok_and(|status| status.is_some()) {
                break;
            }
            std::thread::sleep(END_PAUSE);
        }
        // Skep's keeper outlives its daemon. On SIGTERM it also kills its containers.
        for process in self.group.processes().unwrap_or_default() {
            self.signal(process, Signal::SIGTERM);
        }
        if !self.ended() {
            eprintln!("{} did not end and is killed", self.name);
            for process in self.group.processes().unwrap_or_default() {
                self.signal(process, Signal::SIGKILL);
            }
            self.ended();
        }
    }
}
