//! Measures what containers use.

use std::fs;
use std::sync::Arc;

use nix::unistd::{SysconfVar, sysconf};
use skep_keeper::runtime::{Statistics, stats};
use skep_runtime::Env;

use super::quota::QuotaGroups;
use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::Container;
use crate::containers::store::records::ContainerStore;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;

/// What a container uses at one moment.
#[derive(Clone, Debug, Default)]
pub struct Usage {
    /// From its control groups.
    pub groups: Statistics,
    /// CPU time of the whole node in nanoseconds, also when idle.
    pub node_cpu_ns: u64,
    /// Number of the node's CPUs.
    pub cpus: u64,
    /// Its network interfaces; none on the node's network.
    pub interfaces: Vec<Interface>,
}

/// Traffic of a network interface.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interface {
    /// Its name in the container.
    pub name: String,
    /// Received bytes, packets, errors, and dropped packets.
    pub received: [u64; 4],
    /// The same for what was sent.
    pub sent: [u64; 4],
}

/// Measures what containers use, and lists their processes.
#[derive(Debug)]
pub struct UsageMeter {
    pub(super) env: Env,
    pub(super) table: Arc<ContainerTable>,
    pub(super) store: Arc<ContainerStore>,
    pub(super) quota_groups: Arc<QuotaGroups>,
    opened_ns: u64,
}

impl UsageMeter {
    pub(crate) fn new(shared: &Dependencies, quota_groups: &Arc<QuotaGroups>) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            table: shared.table.clone(),
            store: shared.store.clone(),
            quota_groups: quota_groups.clone(),
            opened_ns: shared.env.now().as_nanos(),
        })
    }

    /// What a container uses now; none if it does not run.
    ///
    /// # Errors
    /// When there is no such container.
    pub async fn usage(
        self: &Arc<Self>,
        reference: &str,
    ) -> Result<(Arc<Container>, Option<Usage>), EngineError> {
        let container = self.table.find(reference)?;
        let this = Arc::clone(self);
        let measured = skep_runtime::spawn_blocking(move || {
            let usage = this.measure(&container, node_cpu(&text("/proc/stat"), nanos_of_tick()))?;
            Ok((container, usage))
        });
        measured.await?
    }

    /// What each running container uses now. It blocks while it reads.
    pub fn usages(&self) -> impl Iterator<Item = (Arc<Container>, Usage)> {
        let node = node_cpu(&text("/proc/stat"), nanos_of_tick());
        self.store.all().into_iter().filter_map(move |container| {
            let usage = self.measure(&container, node).ok()??;
            Some((container, usage))
        })
    }

    /// The control group that holds all containers.
    pub(crate) fn common_group(&self) -> &str {
        &self.quota_groups.cgroup_parent
    }

    fn measure(
        &self,
        container: &Container,
        (node_cpu_ns, cpus): (u64, u64),
    ) -> Result<Option<Usage>, EngineError> {
        let Some(pid) = container.state.get().pid else { return Ok(None) };
        let interfaces = if container.info.on_host_network { Vec::new() } else { Interface::of_process(pid) };
        let groups =
            stats(&format!("{}/{}", self.quota_groups.parent_group(&container.info), container.info.id));
        let groups = groups.map_err(EngineError::file("read the control groups"))?;
        self.note_oom_kills(container, groups.oom_kills);
        Ok(Some(Usage { groups, node_cpu_ns, cpus, interfaces }))
    }

    /// Reports kills that the container has survived, such as those of a server's workers.
    fn note_oom_kills(&self, container: &Container, kills: u64) {
        let state = container.state.get();
        if state.oom_kills.is_some_and(|known| known >= kills) {
            return;
        }
        // An earlier daemon has reported those of its time.
        let is_news = kills > 0 && (state.oom_kills.is_some() || state.started_ns > self.opened_ns);
        container.state.update(|state| {
            state.oom_kills = Some(kills);
            state.oom_killed |= is_news;
        });
        if is_news {
            self.store.announce("oom", container);
        }
    }
}

impl Interface {
    /// The interfaces that a process sees, without `lo`.
    pub fn of_process(pid: u32) -> Vec<Self> {
        interfaces(&text(&format!("/proc/{pid}/net/dev")))
    }
}

fn text(path: &str) -> String {
    fs::read_to_string(path).unwrap_or_default()
}

fn nanos_of_tick() -> u64 {
    let ticks = sysconf(SysconfVar::CLK_TCK).ok().flatten().and_then(|ticks| u64::try_from(ticks).ok());
    1_000_000_000 / ticks.filter(|ticks| *ticks > 0).unwrap_or(100)
}

/// The CPU time of all CPUs together, and their number, from `/proc/stat` (proc(5)).
fn node_cpu(stat: &str, nanos_of_tick: u64) -> (u64, u64) {
    let mut lines = stat.lines();
    // The last two numbers, for guests, are also part of the first ones.
    let all = lines.next().unwrap_or_default().split_whitespace().skip(1).take(8);
    let ticks: u64 = all.filter_map(|number| number.parse::<u64>().ok()).sum();
    let cpus = lines.take_while(|line| line.starts_with("cpu")).count();
    (ticks.saturating_mul(nanos_of_tick), cpus as u64)
}

/// The interfaces in `/proc/<pid>/net/dev`, without `lo`.
fn interfaces(dev: &str) -> Vec<Interface> {
    let interface = |line: &str| {
        let (name, numbers) = line.split_once(':')?;
        let numbers: Vec<u64> = numbers.split_whitespace().filter_map(|number| number.parse().ok()).collect();
        let part = |from: usize| <[u64; 4]>::try_from(numbers.get(from..from + 4)?).ok();
        Some(Interface { name: name.trim().to_owned(), received: part(0)?, sent: part(8)? })
    };
    dev.lines().filter_map(interface).filter(|interface| interface.name != "lo").collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernels_tables_are_read() {
        let stat = "cpu  1 2 3 4 5 6 7 8 100 100\ncpu0 1 1\ncpu1 1 1\nintr 5\n";
        assert_eq!(node_cpu(stat, 10), (360, 2));
        let dev = "Inter-|   Receive  |  Transmit\n face |bytes packets errs drop fifo frame\n    lo: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n  \
                   eth0: 10 2 3 4 0 0 0 0 50 6 7 8 0 0 0 0\n";
        let expected = Interface { name: "eth0".into(), received: [10, 2, 3, 4], sent: [50, 6, 7, 8] };
        assert_eq!(interfaces(dev), [expected]);
        assert!(!text("/proc/stat").is_empty() && nanos_of_tick() > 0);
    }
}
