//! The rows of the table.

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

use anyhow::{Context, Result, anyhow};
use skep_harness::workspace;

use crate::checks::{Check, EVERYWHERE};
use crate::lab::Lab;
use crate::site::Site;
use crate::supplies::Supplies;
use crate::system::System::{self, Debian12, Debian12Arm, Debian13, Debian13Selinux};
use crate::table::Table;
use crate::variant::Variant::{
    self, Docker, Firewalld, NetworkManager, NoMemoryController, Plain, Selinux, Small, Ufw, UfwOnlySsh,
};

/// All rows. Each system meets each variant, and they take turns as the manager.
pub const ROWS: [Row; 11] = [
    Row { name: "plain", hosts: &[(Debian12, Plain), (Debian13, Plain)], checks: EVERYWHERE },
    Row { name: "ufw", hosts: &[(Debian13, Ufw), (Debian12, Ufw)], checks: EVERYWHERE },
    Row { name: "firewalld", hosts: &[(Debian12, Firewalld), (Debian13, Firewalld)], checks: EVERYWHERE },
    Row { name: "docker", hosts: &[(Debian13, Docker), (Debian12, Docker)], checks: EVERYWHERE },
    Row {
        name: "no-memory",
        hosts: &[(Debian12, NoMemoryController), (Debian13, NoMemoryController)],
        checks: EVERYWHERE,
    },
    Row {
        name: "network-manager",
        hosts: &[(Debian13Selinux, NetworkManager); 2],
        checks: &[Check::Hello, Check::Pull, Check::Networks, Check::Networkd, Check::Reboot],
    },
    Row {
        name: "selinux",
        hosts: &[(Debian13Selinux, Selinux); 2],
        checks: &[Check::Hello, Check::Pull, Check::Exec, Check::Build, Check::Networks, Check::Routes],
    },
    Row { name: "cgroup-v2", hosts: &[(Debian12, Plain), (Debian13, Plain)], checks: &[Check::Tests] },
    Row {
        name: "ssh",
        hosts: &[(Debian13, UfwOnlySsh), (Debian13, Plain), (Debian13, Plain)],
        checks: &[Check::Laptop],
    },
    Row { name: "small", hosts: &[(Debian13, Small); 3], checks: &[Check::Database] },
    Row { name: "arm64", hosts: &[(Debian12Arm, Plain)], checks: &[Check::Hello] },
];

/// Hosts that form one swarm, and what is checked on them.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// Its name on the command line and in the table.
    pub name: &'static str,
    pub(crate) hosts: &'static [(System, Variant)],
    pub(crate) checks: &'static [Check],
}

impl Row {
    /// Runs the row's checks that are in `chosen`, or all if that is empty, and adds their results to the
    /// table. With `shell`, the hosts then take commands from standard input. Consoles and journals are
    /// kept in `target/hosts/logs`.
    pub fn run(&self, lab: &Lab, chosen: &[Check], shell: bool, table: &mut Table) {
        let is_chosen = |check: &Check| chosen.is_empty() || chosen.contains(check);
        let checks: Vec<Check> = self.checks.iter().copied().filter(is_chosen).collect();
        if checks.is_empty() {
            return;
        }
        let mut booted = None;
        self.step("boot", table, || {
            self.boot(lab, &checks).map(|up| booted = Some(up)).map(|()| String::new())
        });
        let Some((site, _supplies)) = booted else { return };
        if checks.iter().all(|check| check.installs_over_ssh())
            || self.step("install", table, || site.install())
        {
            for check in checks {
                self.step(&check.name(), table, || check.run(&site));
            }
        }
        if !table.has_passed() {
            site.save_journals();
        }
        if shell {
            self.step("shell", table, || site.shell().map(|()| String::new()));
        }
    }

    fn boot<'a>(&self, lab: &'a Lab, checks: &[Check]) -> Result<(Site<'a>, Supplies)> {
        let logs = workspace().join("target/hosts/logs").join(self.name);
        drop(fs::remove_dir_all(&logs));
        fs::create_dir_all(&logs)?;
        let supplies = Supplies::make(lab, self.hosts[0].0, checks)?;
        let site = Site::boot(lab, self.hosts, &supplies.disk(), &logs);
        Ok((site.with_context(|| format!("with logs in {}", logs.display()))?, supplies))
    }

    /// Does one step, whose panic counts as a failure. Returns whether it has passed.
    #[expect(clippy::print_stderr, reason = "a row takes minutes, so its progress is shown")]
    fn step(&self, name: &str, table: &mut Table, work: impl FnOnce() -> Result<String>) -> bool {
        let begun = Instant::now();
        let result = catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|_| Err(anyhow!("it panicked")));
        let said =
            result.as_ref().map_or_else(|error| format!("FAILED {error:#}"), |note| format!("ok {note}"));
        eprintln!("{} {name} ({} s): {said}", self.name, begun.elapsed().as_secs());
        let has_passed = result.is_ok();
        table.add(self.name, name, result);
        has_passed
    }
}
