//! Reads a container's use of resources.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::Hierarchies;

/// Use of resources at one moment. Counters start when the container is created.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Statistics {
    /// Memory in bytes without the inactive page cache, like Docker's figure.
    pub memory_bytes: u64,
    /// Memory in bytes with all of the page cache.
    pub memory_with_cache_bytes: u64,
    /// Memory limit in bytes; `None`: no limit.
    pub memory_limit_bytes: Option<u64>,
    /// The kernel's own figures: the lines of `memory.stat`.
    pub memory: BTreeMap<String, u64>,
    /// CPU time in nanoseconds.
    pub cpu_ns: u64,
    /// CPU time in the kernel, in nanoseconds.
    pub cpu_system_ns: u64,
    /// Periods in which the container had a CPU limit.
    pub cpu_periods: u64,
    /// Periods in which the container had to wait because of its CPU limit.
    pub cpu_throttled_periods: u64,
    /// How long it had to wait, in nanoseconds.
    pub cpu_throttled_ns: u64,
    /// Processes and threads.
    pub pids: u64,
    /// Their limit; `None`: no limit.
    pub pids_limit: Option<u64>,
    /// Bytes read from disks.
    pub disk_read_bytes: u64,
    /// Bytes written to disks.
    pub disk_write_bytes: u64,
    /// Microseconds in which a process waited for a CPU, for memory, and for a disk. Needs cgroup v2, alone or beside v1.
    #[serde(default)]
    pub stalled_us: [u64; 3],
    /// Processes that the kernel has killed because memory ran out.
    #[serde(default)]
    pub oom_kills: u64,
}

/// Reads the statistics of group `path` (`parent/id`). Values stay 0 if the node lacks the controller.
pub(crate) fn read(hierarchies: &Hierarchies, path: &str) -> Statistics {
    match &hierarchies.unified {
        Some(root) if hierarchies.is_v2() => read_v2(&root.join(path)),
        _ => read_v1(hierarchies, path),
    }
}

fn read_v1(hierarchies: &Hierarchies, path: &str) -> Statistics {
    let text = |controller: &str, file: &str| {
        let group = hierarchies.v1_root(controller).map(|root| root.join(path));
        group.map(|group| text_of(&group, file)).unwrap_or_default()
    };
    let number = |controller, file| text(controller, file).trim().parse::<u64>().unwrap_or(0);
    let memory = keyed(&text("memory", "memory.stat"));
    let (used, limit) =
        (number("memory", "memory.usage_in_bytes"), number("memory", "memory.limit_in_bytes"));
    let cpu = keyed(&text("cpu", "cpu.stat"));
    let disk = text("blkio", "blkio.throttle.io_service_bytes_recursive");
    let moved = |kind: &str| {
        let of_line = |line: &str| line.split_once(kind)?.1.trim().parse::<u64>().ok();
        disk.lines().filter_map(of_line).sum()
    };
    Statistics {
        memory_bytes: used.saturating_sub(value(&memory, "total_inactive_file")),
        memory_with_cache_bytes: used,
        memory_limit_bytes: (1..1 << 62).contains(&limit).then_some(limit),
        memory,
        cpu_ns: number("cpuacct", "cpuacct.usage"),
        cpu_system_ns: number("cpuacct", "cpuacct.usage_sys"),
        cpu_periods: value(&cpu, "nr_periods"),
        cpu_throttled_periods: value(&cpu, "nr_throttled"),
        cpu_throttled_ns: value(&cpu, "throttled_time"),
        pids: number("pids", "pids.current"),
        pids_limit: text("pids", "pids.max").trim().parse().ok(),
        disk_read_bytes: moved(" Read "),
        disk_write_bytes: moved(" Write "),
        stalled_us: hierarchies.unified.as_ref().map_or([0; 3], |root| stalled(&root.join(path))),
        oom_kills: value(&keyed(&text("memory", "memory.oom_control")), "oom_kill"),
    }
}

fn read_v2(group: &Path) -> Statistics {
    let number = |file| text_of(group, file).trim().parse().ok();
    let (cpu, memory) = (keyed(&text_of(group, "cpu.stat")), keyed(&text_of(group, "memory.stat")));
    let io = text_of(group, "io.stat");
    let moved = |key: &str| {
        io.split_whitespace().filter_map(|word| word.strip_prefix(key)?.parse::<u64>().ok()).sum()
    };
    let used = number("memory.current").unwrap_or(0_u64);
    Statistics {
        memory_bytes: used.saturating_sub(value(&memory, "inactive_file")),
        memory_with_cache_bytes: used,
        memory_limit_bytes: number("memory.max"),
        memory,
        cpu_ns: value(&cpu, "usage_usec") * 1000,
        cpu_system_ns: value(&cpu, "system_usec") * 1000,
        cpu_periods: value(&cpu, "nr_periods"),
        cpu_throttled_periods: value(&cpu, "nr_throttled"),
        cpu_throttled_ns: value(&cpu, "throttled_usec") * 1000,
        pids: number("pids.current").unwrap_or(0),
        pids_limit: number("pids.max"),
        disk_read_bytes: moved("rbytes="),
        disk_write_bytes: moved("wbytes="),
        stalled_us: stalled(group),
        oom_kills: value(&keyed(&text_of(group, "memory.events")), "oom_kill"),
    }
}

/// The totals of the lines `some`, which come first.
fn stalled(group: &Path) -> [u64; 3] {
    let total =
        |text: String| text.split_whitespace().find_map(|word| word.strip_prefix("total=")?.parse().ok());
    ["cpu.pressure", "memory.pressure", "io.pressure"].map(|file| total(text_of(group, file)).unwrap_or(0))
}

fn text_of(group: &Path, file: &str) -> String {
    fs::read_to_string(group.join(file)).unwrap_or_default()
}

/// Lines of a name and a number.
fn keyed(text: &str) -> BTreeMap<String, u64> {
    let line = |line: &str| {
        let (key, number) = line.split_once(' ')?;
        Some((key.to_owned(), number.trim().parse().ok()?))
    };
    text.lines().filter_map(line).collect()
}

fn value(of: &BTreeMap<String, u64>, key: &str) -> u64 {
    of.get(key).copied().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_2_files() {
        let dir = tempfile::tempdir().unwrap();
        for (file, text) in [
            ("memory.current", "1000\n"),
            ("memory.max", "max\n"),
            ("memory.stat", "anon 5\ninactive_file 400\n"),
            ("cpu.stat", "usage_usec 7\nuser_usec 3\nsystem_usec 4\nnr_throttled 2\n"),
            ("pids.current", "3\n"),
            ("io.pressure", "some avg10=0.00 total=8\nfull avg10=0.00 total=5\n"),
            ("memory.events", "oom 3\noom_kill 2\n"),
            ("pids.max", "9\n"),
            ("io.stat", "8:0 rbytes=10 wbytes=20 rios=1\n8:16 rbytes=1 wbytes=2 rios=1\n"),
        ] {
            fs::write(dir.path().join(file), text).unwrap();
        }
        let expected = Statistics {
            memory_bytes: 600,
            memory_with_cache_bytes: 1000,
            memory_limit_bytes: None,
            memory: [("anon".to_owned(), 5), ("inactive_file".to_owned(), 400)].into(),
            cpu_ns: 7000,
            cpu_system_ns: 4000,
            cpu_periods: 0,
            cpu_throttled_periods: 2,
            cpu_throttled_ns: 0,
            pids: 3,
            pids_limit: Some(9),
            disk_read_bytes: 11,
            disk_write_bytes: 22,
            stalled_us: [0, 0, 8],
            oom_kills: 2,
        };
        assert_eq!(read_v2(dir.path()), expected);
    }
}
