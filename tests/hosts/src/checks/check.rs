//! The list of checks.

use anyhow::Result;
use clap::ValueEnum;

use super::{containers, examples, laptop, programs, restarts, routes, small_hosts, traces, web};
use crate::site::Site;

/// The checks for each variant, in the order in which they run.
pub(crate) const EVERYWHERE: &[Check] = &[
    Check::Pull,
    Check::Privileged,
    Check::Limits,
    Check::Exec,
    Check::Build,
    Check::Journald,
    Check::Apparmor,
    Check::Voting,
    Check::Networks,
    Check::Routes,
    Check::Networkd,
    Check::Firewall,
    Check::Reboot,
    Check::Shutdown,
    Check::Purge,
];

/// A column of the table. None needs another one to run before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Check {
    /// A pull from a registry by name, and a look-up of a user that the host does not have
    Pull,
    /// A privileged container
    Privileged,
    /// Limits of memory, CPU and processes
    Limits,
    /// Exec into a container with cgroups of its own
    Exec,
    /// A build with mv and chown, while overlayfs has redirect_dir, metacopy and index on by default
    Build,
    /// The log driver journald reaches the journal, with names and priorities
    Journald,
    /// Containers have the AppArmor profile skep-default
    Apparmor,
    /// The voting example over two hosts
    Voting,
    /// Containers reach each other and the outside, and published ports answer through the other node
    Networks,
    /// A route answers on all hosts, and its proxy outlives a restart of the daemon
    Routes,
    /// A restart of systemd-networkd or NetworkManager under load
    Networkd,
    /// A reload and a restart of the firewall under load
    Firewall,
    /// Services are back after all hosts have rebooted
    Reboot,
    /// A shutdown logs no errors
    Shutdown,
    /// After a purge, rules, routes and files are as before the installation
    Purge,
    /// The tests of the keeper and the engine
    Tests,
    /// The first example
    Hello,
    /// Over ssh: node add, a site with HTTPS, a failed and a good upgrade, and node reboot
    Laptop,
    /// Over ssh: the database example through a build, a backup and an upgrade, and nothing is killed for memory
    Database,
}

impl Check {
    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// Whether it needs hosts without Skep.
    pub(crate) fn installs_over_ssh(self) -> bool {
        matches!(self, Self::Laptop | Self::Database)
    }

    /// Returns what was counted, if anything.
    pub(crate) fn run(self, site: &Site<'_>) -> Result<String> {
        let passed = match self {
            Self::Networkd => return restarts::networkd(site),
            Self::Firewall => return restarts::firewall(site),
            Self::Tests => return site.each(programs::run).map(|counts| counts.join(", ")),
            Self::Laptop => return laptop::manages(site),
            Self::Database => return small_hosts::run_database(site),
            Self::Pull => site.each(containers::pull).map(drop),
            Self::Privileged => site.each(containers::privileged).map(drop),
            Self::Limits => site.each(containers::limits).map(drop),
            Self::Exec => site.each(containers::exec).map(drop),
            Self::Build => containers::build(site.manager()),
            Self::Journald => site.each(containers::journald).map(drop),
            Self::Apparmor => site.each(containers::apparmor).map(drop),
            Self::Voting => examples::voting(site),
            Self::Hello => examples::hello(site),
            Self::Networks => web::networks(site),
            Self::Routes => routes::served(site),
            Self::Reboot => restarts::reboot(site),
            Self::Shutdown => restarts::shutdown(site),
            Self::Purge => traces::purge(site),
        };
        passed.map(|()| String::new())
    }
}
