//! Samples what the processes of each host use, and what they have made in the kernel and on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use skep_harness::{Cluster, Host};

use crate::memory::{anonymous_kib, proportional_kib};
use crate::network::counts;

/// The subjects that are no process.
pub(super) const DISK: &str = "disk";
const KERNEL: &str = "kernel";
const FILES: &str = "files";
/// Gauges of a process.
pub(super) const PSS: &str = "PSS, KiB";
pub(super) const ANONYMOUS: &str = "anonymous, KiB";
pub(super) const STARTED: &str = "started at";

/// What is measured: a gauge of a process, the kernel or a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    pub(super) subject: String,
    pub(super) gauge: String,
    pub(super) host: u8,
}

/// All gauges at one time.
#[derive(Debug)]
pub(super) struct Sample {
    pub(super) at: Duration,
    pub(super) values: BTreeMap<Key, f64>,
}

impl Sample {
    pub(super) fn take(cluster: &Cluster, at: Duration) -> Result<Self> {
        let mut values = BTreeMap::new();
        for number in 0..cluster.len() {
            let host = cluster.host(number);
            let mut add = |subject: &str, gauge: &str, value: f64| {
                let key = Key { subject: subject.to_owned(), gauge: gauge.to_owned(), host: number };
                *values.entry(key).or_default() += value;
            };
            for (name, (started, pid)) in processes(host)? {
                add(&name, STARTED, started as f64);
                of_process(pid)?.into_iter().for_each(|(gauge, value)| add(&name, gauge, value));
            }
            for (gauge, count) in counts::of_network(host)? {
                add(KERNEL, gauge, count as f64);
            }
            add(KERNEL, "cgroups", host.cgroups().iter().map(|group| walk(group).directories).sum());
            let run = fs::read_dir(host.path("run"))?.flatten().map(|entry| ("run".into(), entry.path()));
            let data =
                fs::read_dir(host.path("data"))?.flatten().map(|entry| (entry.file_name(), entry.path()));
            for (name, path) in run.chain(data) {
                let tree = walk(&path);
                add(DISK, &format!("{}, KiB", name.display()), tree.kib);
                add(FILES, &name.to_string_lossy(), tree.directories + tree.files);
            }
        }
        Ok(Self { at, values })
    }

    /// The value of a gauge. What does not exist uses nothing.
    pub(super) fn get(&self, key: &Key) -> f64 {
        self.values.get(key).copied().unwrap_or_default()
    }
}

/// The daemon and every other process in the host's network namespace that this program has not started, by
/// their first argument, with the time of their start. Of several the oldest counts: the others are its forks.
fn processes(host: &Host) -> Result<BTreeMap<String, (u64, u32)>> {
    let namespace = fs::metadata(host.namespaces().host())?.ino();
    let daemon = host.daemon_pid().context("a daemon does not run")?;
    let mut found = BTreeMap::new();
    for pid in fs::read_dir("/proc")?.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok()) {
        if !fs::metadata(format!("/proc/{pid}/ns/net")).is_ok_and(|own| own.ino() == namespace) {
            continue;
        }
        let (line, stat) = (read(pid, "cmdline"), read(pid, "stat"));
        // The fields after the name, from the third on: see proc_pid_stat(5).
        let fields: Vec<&str> = stat.rsplit_once(") ").unwrap_or_default().1.split(' ').collect();
        let number = |field: usize| fields.get(field - 3)?.parse::<u64>().ok();
        if let (Some(name), Some(parent), Some(started)) = (line.split('\0').nth(1), number(4), number(22))
            && (pid == daemon || parent != u64::from(std::process::id()))
        {
            let oldest = found.entry(name.to_owned()).or_insert((started, pid));
            *oldest = (started, pid).min(*oldest);
        }
    }
    Ok(found)
}

fn of_process(pid: u32) -> Result<[(&'static str, f64); 7]> {
    let entries = |name: &str| fs::read_dir(format!("/proc/{pid}/{name}")).into_iter().flatten().flatten();
    let lists =
        entries("task").map(|task| fs::read_to_string(task.path().join("children")).unwrap_or_default());
    let children: Vec<u32> =
        lists.collect::<String>().split_whitespace().filter_map(|child| child.parse().ok()).collect();
    // A fork has half of the pages, as long as it runs no other program.
    let forks = children.iter().copied().filter(|child| read(*child, "cmdline") == read(pid, "cmdline"));
    let all: Vec<u32> = forks.chain([pid]).collect();
    Ok([
        (PSS, proportional_kib(&all)?),
        (ANONYMOUS, anonymous_kib(&all)?),
        ("mappings", read(pid, "maps").lines().count() as f64),
        ("descriptors", entries("fd").count() as f64),
        ("threads", entries("task").count() as f64),
        ("children", children.len() as f64),
        ("mounts", read(pid, "mountinfo").lines().count() as f64),
    ])
}

/// Empty if the process has ended.
fn read(pid: u32, file: &str) -> String {
    fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default()
}

#[derive(Default)]
struct Tree {
    kib: f64,
    directories: f64,
    files: f64,
}

/// Measures a tree without what is mounted in it. A file with several names counts once, and one that is
/// removed meanwhile not at all.
fn walk(root: &Path) -> Tree {
    let (mut tree, mut seen, mut waiting) = (Tree::default(), BTreeSet::new(), vec![root.to_owned()]);
    let device = root.symlink_metadata().map(|data| data.dev()).ok();
    while let Some(path) = waiting.pop() {
        let Ok(data) = path.symlink_metadata() else { continue };
        if Some(data.dev()) != device || !seen.insert(data.ino()) {
            continue;
        }
        tree.kib += data.blocks() as f64 / 2.0;
        if data.is_dir() {
            tree.directories += 1.0;
            waiting.extend(fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path()));
        } else {
            tree.files += 1.0;
        }
    }
    tree
}
