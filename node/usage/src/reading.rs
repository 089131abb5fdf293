//! The kernel's counters at one moment, and the loads between two moments.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_rest::{Load, NodeUsage};

/// The counters of a host or container. All but memory and disk space only grow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// CPU time in nanoseconds.
    pub cpu_ns: u64,
    /// Memory in use.
    pub memory_bytes: u64,
    /// Disk space in use; 0 for a container.
    pub disk_bytes: u64,
    /// Read from disks.
    pub read_bytes: u64,
    /// Written to disks.
    pub written_bytes: u64,
    /// Received from the network.
    pub received_bytes: u64,
    /// Sent to the network.
    pub sent_bytes: u64,
    /// Microseconds in which a process waited for a CPU, for memory, and for a disk.
    pub stalled_us: [u64; 3],
}

/// A running container with its counters.
#[derive(Clone, Debug, Default)]
pub struct ContainerReading {
    pub name: String,
    /// The id of its task. This and the next three are empty where there is none.
    pub task: String,
    /// The id of its service.
    pub service: String,
    pub service_name: String,
    /// The name of its stack.
    pub stack: String,
    /// How long it has been running.
    pub age: Duration,
    pub memory_limit_bytes: Option<u64>,
    /// What it uses.
    pub counters: Counters,
}

/// The counters of a node and its running containers.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// When they were read, on a clock that is never set.
    pub at: Duration,
    /// The whole host.
    pub node: Counters,
    /// Size of the disk with Skep's data.
    pub disk_size_bytes: u64,
    /// The containers by id.
    pub containers: BTreeMap<String, ContainerReading>,
}

impl Reading {
    /// What was used since an earlier reading.
    pub fn usage(&self, before: &Self) -> NodeUsage {
        let mut usage = NodeUsage {
            node: self.node_load(before),
            disk_size: self.disk_size_bytes,
            ..NodeUsage::default()
        };
        for (_, container, load) in self.container_loads(before) {
            match container.task.as_str() {
                "" => usage.containers.insert(container.name.clone(), load),
                task => usage.tasks.insert(task.to_owned(), load),
            };
        }
        usage
    }

    pub(crate) fn node_load(&self, before: &Self) -> Load {
        self.node.since(&before.node, self.at.saturating_sub(before.at))
    }

    pub(crate) fn container_loads(
        &self,
        before: &Self,
    ) -> impl Iterator<Item = (&str, &ContainerReading, Load)> {
        let time = self.at.saturating_sub(before.at);
        self.containers.iter().map(move |(id, container)| {
            // The counters of a container that has just started began at zero. An older one may be missing in the
            // earlier reading too, if the daemon was starting.
            let earlier = match container.age < time {
                true => Counters::default(),
                false => before.containers.get(id).unwrap_or(container).counters,
            };
            (id.as_str(), container, container.counters.since(&earlier, time))
        })
    }
}

impl Counters {
    fn since(&self, before: &Self, time: Duration) -> Load {
        let seconds = time.as_secs_f32().max(0.001);
        let rate = |now: u64, before: u64| (now.saturating_sub(before) as f32 / seconds).round();
        let share = |at: usize| (rate(self.stalled_us[at], before.stalled_us[at]) / 1e6).min(1.0);
        Load {
            cpu: rate(self.cpu_ns, before.cpu_ns) / 1e9,
            memory: self.memory_bytes as f32,
            disk: self.disk_bytes as f32,
            read: rate(self.read_bytes, before.read_bytes),
            written: rate(self.written_bytes, before.written_bytes),
            received: rate(self.received_bytes, before.received_bytes),
            sent: rate(self.sent_bytes, before.sent_bytes),
            pressure: std::array::from_fn(share),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reading(at: u64, containers: &[(&str, u64, u64)]) -> Reading {
        let one = |&(name, age, sent_bytes): &(&str, u64, u64)| {
            let (age, counters) = (Duration::from_secs(age), Counters { sent_bytes, ..Counters::default() });
            (name.to_owned(), ContainerReading { name: name.into(), age, counters, ..Default::default() })
        };
        Reading {
            at: Duration::from_secs(at),
            containers: containers.iter().map(one).collect(),
            ..Reading::default()
        }
    }

    #[test]
    fn starts_and_restarts_cause_no_peaks() {
        let before = reading(10, &[("steady", 50, 100), ("restarted", 50, 900)]);
        let now =
            reading(20, &[("steady", 60, 200), ("restarted", 3, 20), ("new", 3, 30), ("unseen", 60, 9000)]);
        let usage = now.usage(&before).containers;
        assert_eq!(
            ["steady", "restarted", "new", "unseen"].map(|name| usage[name].sent),
            [10.0, 2.0, 3.0, 0.0]
        );
    }
}
