//! Counts what belongs to a host's network.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use skep_harness::Host;

use crate::memory;

/// Counts addresses, routes, rules and others of a host's network, and the descriptors of its daemon, by
/// name.
pub(crate) fn count(host: &Host) -> Result<BTreeMap<String, usize>> {
    let pid = host.daemon_pid().context("the daemon does not run")?;
    let mut counts = descriptors(&Path::new("/proc").join(pid.to_string()))?;
    counts.extend(of_network(host)?.map(|(name, count)| (name.to_owned(), count)));
    Ok(counts)
}

/// The same without the descriptors.
pub(crate) fn of_network(host: &Host) -> Result<[(&'static str, usize); 10]> {
    let path = host.namespaces().host();
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let lines = |program: &[&str]| Ok::<_, anyhow::Error>(run(&name, program)?.lines().count());
    let rules = run(&name, &["nft", "list", "ruleset"])?;
    Ok([
        ("addresses", lines(&["ip", "-o", "address"])?),
        ("routes", lines(&["ip", "route", "show", "table", "all"])?),
        ("ip rules", lines(&["ip", "rule"])?),
        ("links", lines(&["ip", "-o", "link"])?),
        ("neighbours", lines(&["ip", "neigh", "show", "nud", "permanent"])?),
        ("forwarding entries", lines(&["bridge", "fdb"])?),
        ("nft chains", rules.lines().filter(|line| line.trim().starts_with("chain ")).count()),
        ("nft lines", rules.lines().count()),
        // Commas count the elements of nft sets: each element except the last is followed by one.
        ("nft commas", rules.matches(',').count()),
        ("network namespaces", namespaces_of(host)),
    ])
}

/// Counts the descriptors of a process by type, such as `socket`, or by path.
fn descriptors(process: &Path) -> Result<BTreeMap<String, usize>> {
    let mut counts = BTreeMap::new();
    for entry in std::fs::read_dir(process.join("fd"))?.flatten() {
        let Ok(target) = std::fs::read_link(entry.path()) else { continue };
        let target = target.to_string_lossy().into_owned();
        let kind =
            if target.starts_with('/') { &target } else { target.split(":[").next().unwrap_or(&target) };
        *counts.entry(format!("descriptors of {kind}")).or_default() += 1;
    }
    Ok(counts)
}

/// The memory of a host's daemon, in KiB.
pub(crate) fn memory(host: &Host) -> Result<f64> {
    memory::proportional_kib(&[host.daemon_pid().context("the daemon does not run")?])
}

/// Counts the network namespaces of the daemon's containers: those mounted in the keeper's directory, and
/// those that descriptors of the daemon or keeper hold open.
fn namespaces_of(host: &Host) -> usize {
    let mounted = std::fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
    let directory = host.path("").display().to_string();
    let bound = mounted.lines().filter(|line| line.contains(" nsfs ") && line.contains(&directory)).count();
    let pids = [host.daemon_pid(), host.keeper_pid()];
    let held = pids.into_iter().flatten().flat_map(|pid| std::fs::read_dir(format!("/proc/{pid}/fd")));
    let links = held.flatten().flatten().filter_map(|entry| std::fs::read_link(entry.path()).ok());
    bound + links.filter(|target| target.to_string_lossy().starts_with("net:")).count()
}

fn run(namespace: &str, program: &[&str]) -> Result<String> {
    let output = Command::new("ip").args(["netns", "exec", namespace]).args(program).output()?;
    ensure!(output.status.success(), "{program:?}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
