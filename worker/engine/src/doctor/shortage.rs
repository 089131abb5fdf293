//! Finds a host that is short of memory, processes or CPU, and names the container that uses most.
//!
//! The files are those of proc(5).

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use skep_keeper::runtime::{Statistics, stats};
use skep_model::{Check, Finding};

use crate::containers::model::container::Container;
use crate::containers::model::state::Phase;
use crate::engine::Engine;

/// Memory or processes are short when so much of them is in use, and CPUs when containers use that much.
const SHORT_PERCENT: u64 = 95;
const BUSY_PERCENT: u64 = 85;
/// CPUs that are only busy do no harm. So many processes must want each one, on average over a minute.
const LOAD_MIN: f64 = 3.0;
/// For how long the use of CPUs is measured.
const CPU_SAMPLE: Duration = Duration::from_millis(200);
/// A kill frees memory, so it shows a shortage that may be over at the next look.
const KILL_COUNTS: Duration = Duration::from_secs(90);

/// What the kernel says about the whole host.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct HostLoad {
    memory_percent: u64,
    process_percent: u64,
    load: f64,
}

/// What each running container uses, by name.
type Uses = BTreeMap<String, Statistics>;

impl Engine {
    pub(super) async fn check_shortages(&self) -> Vec<Finding> {
        let host =
            HostLoad::read(|file| std::fs::read_to_string(format!("/proc/{file}")).unwrap_or_default());
        let groups = Path::new(self.containers.meter.common_group()).ancestors();
        let host = groups
            .filter_map(|group| stats(group.to_str()?).ok())
            .fold(host, |host, group| host.within(&group));
        let cpus = std::thread::available_parallelism().map_or(1, usize::from) as u64;
        let victim =
            self.containers.table.all().into_iter().find(|container| self.was_killed_for_host(container));
        let is_loaded = host.load >= LOAD_MIN * cpus as f64;
        let memory_cause = match victim {
            Some(victim) => {
                Some(format!("the kernel has killed {}, which has no memory limit", victim.info.name))
            }
            None => {
                (host.memory_percent >= SHORT_PERCENT).then(|| format!("{} % is in use", host.memory_percent))
            }
        };
        if memory_cause.is_none() && host.process_percent < SHORT_PERCENT && !is_loaded {
            return Vec::new();
        }
        let (uses, began) = (self.uses().await, self.env.uptime());
        let mut found = Vec::new();
        if let Some(cause) = memory_cause {
            let user = largest(&uses, |_, own| own.memory_bytes)
                .map(|(name, bytes)| (name, format!("{} MiB", bytes >> 20)));
            found.push(shortage("memory", &cause, user, "mem_limit"));
        }
        if host.process_percent >= SHORT_PERCENT {
            let user = largest(&uses, |_, own| own.pids).map(|(name, count)| (name, count.to_string()));
            let cause = format!("{} % of those that the kernel allows exist", host.process_percent);
            found.push(shortage("processes", &cause, user, "pids_limit"));
        }
        if is_loaded && !uses.is_empty() {
            self.env.sleep(CPU_SAMPLE).await;
            let later = self.uses().await;
            found.extend(cpu_shortage([&uses, &later], self.env.uptime().saturating_sub(began), cpus));
        }
        found
    }

    /// Whether it has just ended for lack of memory, although neither it nor its stack has a limit.
    fn was_killed_for_host(&self, container: &Container) -> bool {
        let (state, (_, memory_limit, _)) = (container.state.get(), container.info.limits);
        let ago = Duration::from_nanos(self.env.now().as_nanos().saturating_sub(state.finished_ns));
        let is_limited = memory_limit != 0 || container.info.quota.is_some();
        state.oom_killed && state.phase == Phase::Exited && ago < KILL_COUNTS && !is_limited
    }

    async fn uses(&self) -> Uses {
        let meter = Arc::clone(&self.containers.meter);
        let read = move || {
            meter.usages().map(|(container, usage)| (container.info.name.clone(), usage.groups)).collect()
        };
        self.env.spawn_blocking("shortages", read).await.unwrap_or_default()
    }
}

impl HostLoad {
    fn read(text: impl Fn(&str) -> String) -> Self {
        let number = |word: Option<&str>| word.and_then(|word| word.trim().parse::<u64>().ok());
        let (memory, load) = (text("meminfo"), text("loadavg"));
        let kibibytes =
            |key| number(memory.lines().find(|line| line.starts_with(key))?.split_whitespace().nth(1));
        let used = kibibytes("MemTotal:")
            .zip(kibibytes("MemAvailable:"))
            .map(|(all, free)| (all.saturating_sub(free), all));
        let processes = number(load.split([' ', '/']).nth(4));
        let limits =
            ["pid_max", "threads-max"].map(|name| number(Some(&text(&format!("sys/kernel/{name}")))));
        Self {
            memory_percent: percent(used),
            process_percent: percent(processes.zip(limits.into_iter().flatten().min())),
            load: load.split(' ').next().and_then(|word| word.parse().ok()).unwrap_or_default(),
        }
    }

    /// Adds the limits of a control group that holds all containers. A host that is itself a container has such limits.
    fn within(self, group: &Statistics) -> Self {
        let memory = percent(group.memory_limit_bytes.map(|limit| (group.memory_bytes, limit)));
        let processes = percent(group.pids_limit.map(|limit| (group.pids, limit)));
        Self {
            memory_percent: self.memory_percent.max(memory),
            process_percent: self.process_percent.max(processes),
            ..self
        }
    }
}

/// The share of a limit that is in use.
fn percent(share: Option<(u64, u64)>) -> u64 {
    share.map_or(0, |(used, all)| (used.saturating_mul(100) / all.max(1)).min(100))
}

fn cpu_shortage([before, after]: [&Uses; 2], time: Duration, cpus: u64) -> Option<Finding> {
    let all_ns = u64::try_from(time.as_nanos()).ok()?.saturating_mul(cpus);
    let used_ns = |name: &str, own: &Statistics| {
        before.get(name).map_or(0, |old| own.cpu_ns.saturating_sub(old.cpu_ns))
    };
    let together = percent(Some((after.iter().map(|(name, own)| used_ns(name, own)).sum(), all_ns)));
    let user = largest(after, used_ns).map(|(name, ns)| (name, format!("{} %", percent(Some((ns, all_ns))))));
    (together >= BUSY_PERCENT)
        .then(|| shortage("CPU", "its containers keep all CPUs busy, and others wait", user, "cpus"))
}

fn largest(uses: &Uses, amount: impl Fn(&str, &Statistics) -> u64) -> Option<(&str, u64)> {
    uses.iter().map(|(name, own)| (name.as_str(), amount(name, own))).max_by_key(|(_, amount)| *amount)
}

/// `limit` is the key of a stack file that would confine the largest user.
fn shortage(what: &str, cause: &str, largest: Option<(&str, String)>, limit: &str) -> Finding {
    let finding = Finding::warning(Check::Kernel, format!("the host is short of {what}")).about(what);
    match largest {
        Some((name, amount)) => {
            finding.cause(format!("{cause}; of the running containers, {name} uses most ({amount})")).fix(
                format!("give the largest user a limit ({limit}), move services away, or use a larger host"),
            )
        }
        None => finding.cause(cause).fix("find the largest user with top, or use a larger host"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernels_tables_are_read() {
        let text = |file: &str| {
            match file {
                "meminfo" => "MemTotal:  1000 kB\nMemFree: 1 kB\nMemAvailable:  40 kB\n",
                "loadavg" => "7.50 2.00 1.00 9/990 4321\n",
                "sys/kernel/pid_max" => "4194304\n",
                _ => "1000\n",
            }
            .to_owned()
        };
        assert_eq!(HostLoad::read(text), HostLoad { memory_percent: 96, process_percent: 99, load: 7.5 });
        assert_eq!(HostLoad::read(|_| String::new()), HostLoad::default());
        let group = Statistics { pids: 199, pids_limit: Some(200), memory_bytes: 9, ..Statistics::default() };
        assert_eq!(
            HostLoad::default().within(&group),
            HostLoad { process_percent: 99, ..HostLoad::default() }
        );
    }

    #[test]
    fn cpus_are_short_only_if_containers_use_them() {
        let uses = |milliseconds: [u64; 2]| -> Uses {
            let each = milliseconds.map(|ms| Statistics { cpu_ns: ms * 1_000_000, ..Statistics::default() });
            ["db", "miner"].map(String::from).into_iter().zip(each).collect()
        };
        let after =
            |milliseconds| cpu_shortage([&uses([9_000, 0]), &uses(milliseconds)], Duration::from_secs(1), 2);
        assert_eq!(after([9_100, 900]), None);
        assert!(after([9_100, 1_800]).unwrap().cause.ends_with("miner uses most (90 %)"));
    }
}
