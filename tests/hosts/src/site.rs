//! The hosts of a row.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};

use crate::checks::Traces;
use crate::lab::Lab;
use crate::machine::Machine;
use crate::system::System;
use crate::variant::Variant;

/// Running hosts. After `install` they are one swarm, whose manager is the first.
#[derive(Debug)]
pub(crate) struct Site<'a> {
    pub(crate) lab: &'a Lab,
    pub(crate) machines: Vec<Machine>,
    /// What each host had before Skep came.
    pub(crate) before: Vec<Traces>,
    logs: PathBuf,
}

impl<'a> Site<'a> {
    /// Boots the hosts, and starts their firewalls or Docker.
    pub(crate) fn boot(lab: &'a Lab, hosts: &[(System, Variant)], disk: &Path, logs: &Path) -> Result<Self> {
        let machines = hosts.iter().map(|kind| Machine::start(lab, *kind, disk, logs));
        let machines = machines.collect::<Result<_>>()?;
        let mut own = Self { lab, machines, before: Vec::new(), logs: logs.to_owned() };
        own.before = own.each(|machine| {
            machine.await_boot()?;
            machine.run(machine.variant.setup())?;
            Traces::of(machine)
        })?;
        Ok(own)
    }

    /// Installs the package, and makes the swarm. Returns the releases of the kernels.
    pub(crate) fn install(&self) -> Result<String> {
        let kernels = self.each(|machine| {
            self.use_registry(machine)?;
            machine.run("[ ! -d /mnt/data ] || cp -a /mnt/data /var/lib/skep")?;
            machine.run("apt-get install -y /mnt/skep.deb; systemctl is-active skep")?;
            machine.run("uname -r")
        })?;
        let manager = self.manager();
        manager.run("skep swarm init")?;
        let token = manager.run("skep swarm join-token -q worker")?;
        for worker in self.machines.iter().skip(1) {
            worker.run(&format!("skep swarm join --token {token} {}:2377", manager.address))?;
        }
        Ok(kernels.join(", "))
    }

    /// Tells a daemon that has yet to be installed about the lab's registry.
    pub(crate) fn use_registry(&self, machine: &Machine) -> Result<()> {
        let (mirror, registry) = (self.lab.mirror(), Lab::REGISTRY);
        let settings =
            format!(r#"{{"registry-mirrors": ["http://{mirror}"], "insecure-registries": ["{registry}"]}}"#);
        machine.run(&format!("mkdir /etc/skep; echo '{settings}' > /etc/skep/daemon.json")).map(drop)
    }

    pub(crate) fn manager(&self) -> &Machine {
        &self.machines[0]
    }

    /// Does the same on all hosts at once. The error has those of all hosts.
    pub(crate) fn each<T: Send>(&self, work: impl Fn(&Machine) -> Result<T> + Sync) -> Result<Vec<T>> {
        let (mut values, mut errors) = (Vec::new(), Vec::new());
        std::thread::scope(|scope| {
            let threads: Vec<_> = self.machines.iter().map(|machine| scope.spawn(|| work(machine))).collect();
            for thread in threads {
                match thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)) {
                    Ok(value) => values.push(value),
                    Err(error) => errors.push(format!("{error:#}")),
                }
            }
        });
        if errors.is_empty() { Ok(values) } else { Err(anyhow!(errors.join("\n"))) }
    }

    /// Copies the journal of each host to the logs, as far as the host still answers.
    pub(crate) fn save_journals(&self) {
        drop(self.each(|machine| {
            let journal = machine.run("journalctl --no-pager --no-hostname")?;
            Ok(fs::write(self.logs.join(format!("{}.journal", machine.name)), journal)?)
        }));
    }

    /// Runs lines of standard input such as `1 skep ps`, until it ends.
    pub(crate) fn shell(&self) -> Result<()> {
        for line in std::io::stdin().lines() {
            let printed = self.run_line(&line?).unwrap_or_else(|error| format!("{error:#}"));
            writeln!(std::io::stdout(), "{printed}")?;
        }
        Ok(())
    }

    fn run_line(&self, line: &str) -> Result<String> {
        let (number, script) = line.split_once(' ').unwrap_or_default();
        let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
        let machine = index.and_then(|index| self.machines.get(index));
        machine.context("begin the line with the number of a host, as in: 1 skep ps")?.run(script)
    }
}
