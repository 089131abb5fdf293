//! Compares a host after a purge with the host before the installation.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};

use super::web;
use crate::machine::Machine;
use crate::site::Site;

const PURGE: &str = "apt-get purge -y skep";
/// Prints one line for each thing that Skep could leave or take. What changes by itself is left out: counters,
/// the numbers and random addresses of links, logs, caches and the records of other programs. So are
/// the chains of firewalld's zone `trusted`, which it keeps until its next reload; a jump to them is not.
/// And ufw fills its chains for IPv6 rate limits only at its first reload.
const LIST: &str = r#"
nft -s list ruleset 2>/dev/null | awk '$1 == "table" { table = $2 " " $3 } $1 == "chain" { chain = $2 }
  $1 == "table" || $1 == "}" { chain = "" } NF && $1 != "}" && chain !~ /_trusted|^ufw6-user-limit/ { $1 = $1; print "nft", table, chain ":", $0 }'
[ -z "$(cat /proc/net/ip_tables_names 2>/dev/null)" ] || iptables-legacy-save | grep '^-'
for family in -4 -6; do
  ip $family -d rule | sed "s/^/rule $family /"
  ip $family route show table all | awk '!/fe80:|ff00:/ { print "route", $0 }'
done
ls /sys/class/net | awk '!/^veth/ { print "link", $0 }'
find /etc /var /root /usr/local -xdev \( -path /var/log -o -path /var/cache -o -path /var/tmp -o -path /var/lib/apt \
  -o -path /var/lib/dpkg -o -path /var/lib/docker -o -path /var/lib/containerd \) -prune -o ! -name '*-' -print
find /usr -maxdepth 4 \( -name modules -o -name 'python3*' \) -prune -o -name '*skep*' -print
find /etc -type f ! -name '*-' -exec md5sum {} +
find /run /sys/fs/cgroup /sys/fs/bpf -name '*skep*' -prune -print
grep -h skep /proc/mounts /proc/[0-9]*/comm /sys/kernel/security/apparmor/profiles 2>/dev/null || true
"#;

/// The rules, routes, links, files, mounts and processes of a host.
#[derive(Debug)]
pub(crate) struct Traces(BTreeSet<String>);

impl Traces {
    pub(crate) fn of(machine: &Machine) -> Result<Self> {
        Ok(Self(machine.run(LIST)?.lines().map(str::to_owned).collect()))
    }
}

/// Purges the package while containers run.
pub(super) fn purge(site: &Site<'_>) -> Result<()> {
    let deployed = web::deploy(site);
    for worker in site.machines.iter().skip(1) {
        worker.run(PURGE)?;
    }
    let nodes = site.manager().run("skep node inspect --format '{{.Status.Message}}' $(skep node ls -q)")?;
    ensure!(!nodes.contains("restarting"), "the swarm waits for a host that has removed Skep: {nodes}");
    site.manager().run(PURGE)?;
    let after = site.each(Traces::of)?;
    let mut changes = Vec::new();
    for ((machine, Traces(before)), Traces(after)) in site.machines.iter().zip(&site.before).zip(&after) {
        changes.extend(after.difference(before).map(|line| format!("{} has gained {line}", machine.name)));
        changes.extend(before.difference(after).map(|line| format!("{} has lost {line}", machine.name)));
    }
    ensure!(changes.is_empty(), "{}", changes.join("\n"));
    deployed
}
