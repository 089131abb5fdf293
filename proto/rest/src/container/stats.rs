//! The use of resources by a container, as `docker stats` reads it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// An answer of `GET /containers/{id}/stats`. A container that does not run has zeros.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ContainerStats {
    /// When it was read, RFC 3339.
    pub read: String,
    /// When the values in `precpu_stats` were read.
    pub preread: String,
    /// The container's name, with a leading slash.
    pub name: String,
    pub id: String,
    /// Its processes and threads.
    pub pids_stats: PidsStats,
    /// Use of disks.
    pub blkio_stats: DiskStats,
    /// Use of CPUs since it was started.
    pub cpu_stats: CpuStats,
    /// The same as in the answer before.
    pub precpu_stats: CpuStats,
    /// Use of memory.
    pub memory_stats: MemoryStats,
    /// Its network interfaces; none on the node's network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub networks: Option<BTreeMap<String, InterfaceStats>>,
}

/// The number of processes and threads.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PidsStats {
    /// How many there are.
    pub current: u64,
    /// How many are allowed; 0 for any number.
    pub limit: u64,
}

/// Use of disks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskStats {
    /// Bytes read and written.
    pub io_service_bytes_recursive: Option<Vec<DiskTransfer>>,
}

/// Bytes that were moved to or from disks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskTransfer {
    /// Always 0: all disks count together.
    pub major: u64,
    /// Always 0.
    pub minor: u64,
    /// `read` or `write`.
    pub op: String,
    /// Number of bytes.
    pub value: u64,
}

/// Use of CPUs. Times are in nanoseconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CpuStats {
    /// The container's own use.
    pub cpu_usage: CpuUsage,
    /// CPU time of the whole node, also when idle.
    pub system_cpu_usage: u64,
    /// Number of the node's CPUs.
    pub online_cpus: u64,
    /// How its limit has slowed it down.
    pub throttling_data: Throttling,
}

/// CPU time in nanoseconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CpuUsage {
    /// All of it.
    pub total_usage: u64,
    /// In the kernel.
    pub usage_in_kernelmode: u64,
    /// In the container's programs.
    pub usage_in_usermode: u64,
}

/// How often, and how long, a container waited because of its CPU limit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Throttling {
    /// Periods with a limit.
    pub periods: u64,
    /// Periods in which it waited.
    pub throttled_periods: u64,
    /// Nanoseconds that it waited.
    pub throttled_time: u64,
}

/// Use of memory.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MemoryStats {
    /// Bytes in use, with the page cache.
    pub usage: u64,
    /// The kernel's own figures.
    pub stats: BTreeMap<String, u64>,
    /// The limit in bytes; the node's memory without one.
    pub limit: u64,
}

impl MemoryStats {
    /// Bytes in use without cached files that are easily given back.
    pub fn without_cache(&self) -> u64 {
        // The first key is that of control groups of version 1.
        let cached = self.stats.get("total_inactive_file").or_else(|| self.stats.get("inactive_file"));
        cached.filter(|cached| **cached < self.usage).map_or(self.usage, |cached| self.usage - cached)
    }
}

/// Traffic of a network interface.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct InterfaceStats {
    /// Bytes received.
    pub rx_bytes: u64,
    /// Packets received.
    pub rx_packets: u64,
    /// Errors on reception.
    pub rx_errors: u64,
    /// Received packets that were dropped.
    pub rx_dropped: u64,
    /// Bytes sent.
    pub tx_bytes: u64,
    /// Packets sent.
    pub tx_packets: u64,
    /// Errors while sending.
    pub tx_errors: u64,
    /// Sent packets that were dropped.
    pub tx_dropped: u64,
}

impl ContainerStats {
    /// Use of CPUs since the answer before, in percent of one CPU.
    #[expect(clippy::cast_precision_loss, reason = "a few digits are shown")]
    pub fn cpu_percent(&self) -> f64 {
        let (now, before) = (&self.cpu_stats, &self.precpu_stats);
        let own = now.cpu_usage.total_usage.saturating_sub(before.cpu_usage.total_usage);
        let all = now.system_cpu_usage.saturating_sub(before.system_cpu_usage);
        if all == 0 { 0.0 } else { own as f64 / all as f64 * now.online_cpus as f64 * 100.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_computed_as_docker_does() {
        let cpu = |own, all| CpuStats {
            cpu_usage: CpuUsage { total_usage: own, ..CpuUsage::default() },
            system_cpu_usage: all,
            online_cpus: 4,
            ..CpuStats::default()
        };
        let stats =
            ContainerStats { cpu_stats: cpu(150, 1400), precpu_stats: cpu(100, 1000), ..Default::default() };
        assert!((stats.cpu_percent() - 50.0).abs() < 1e-9);
        assert!(ContainerStats::default().cpu_percent().abs() < 1e-9);
        let memory =
            |key: &str, cached| MemoryStats { usage: 10, stats: [(key.to_owned(), cached)].into(), limit: 0 };
        assert_eq!(memory("total_inactive_file", 4).without_cache(), 6);
        assert_eq!(memory("inactive_file", 3).without_cache(), 7);
        assert_eq!(memory("inactive_file", 11).without_cache(), 10);
    }
}
