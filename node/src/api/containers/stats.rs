//! Converts what a container uses to the API's format.

use skep_engine::{Container, Interface, Usage};
use skep_model::Timestamp;
use skep_rest::{
    ContainerStats, CpuStats, CpuUsage, DiskStats, DiskTransfer, InterfaceStats, MemoryStats, PidsStats,
    Throttling, rfc3339,
};

/// The answer about a container. `node_memory` counts as the limit of one that has none.
pub(crate) fn stats(
    container: &Container,
    usage: Option<Usage>,
    node_memory: u64,
    now: Timestamp,
) -> ContainerStats {
    let known = ContainerStats {
        read: rfc3339(now),
        preread: rfc3339(Timestamp::NEVER),
        name: format!("/{}", container.info.name),
        id: container.info.id.clone(),
        ..ContainerStats::default()
    };
    let Some(Usage { groups, node_cpu_ns, cpus, interfaces }) = usage else { return known };
    let moved = |op: &str, value| DiskTransfer { op: op.into(), value, ..DiskTransfer::default() };
    let disks = vec![moved("read", groups.disk_read_bytes), moved("write", groups.disk_write_bytes)];
    ContainerStats {
        pids_stats: PidsStats { current: groups.pids, limit: groups.pids_limit.unwrap_or_default() },
        blkio_stats: DiskStats { io_service_bytes_recursive: Some(disks) },
        cpu_stats: CpuStats {
            cpu_usage: CpuUsage {
                total_usage: groups.cpu_ns,
                usage_in_kernelmode: groups.cpu_system_ns,
                usage_in_usermode: groups.cpu_ns.saturating_sub(groups.cpu_system_ns),
            },
            system_cpu_usage: node_cpu_ns,
            online_cpus: cpus,
            throttling_data: Throttling {
                periods: groups.cpu_periods,
                throttled_periods: groups.cpu_throttled_periods,
                throttled_time: groups.cpu_throttled_ns,
            },
        },
        memory_stats: MemoryStats {
            usage: groups.memory_with_cache_bytes,
            stats: groups.memory,
            limit: groups.memory_limit_bytes.filter(|limit| *limit < node_memory).unwrap_or(node_memory),
        },
        networks: (!interfaces.is_empty()).then(|| interfaces.into_iter().map(interface).collect()),
        ..known
    }
}

fn interface(interface: Interface) -> (String, InterfaceStats) {
    let [rx_bytes, rx_packets, rx_errors, rx_dropped] = interface.received;
    let [tx_bytes, tx_packets, tx_errors, tx_dropped] = interface.sent;
    let stats = InterfaceStats {
        rx_bytes,
        rx_packets,
        rx_errors,
        rx_dropped,
        tx_bytes,
        tx_packets,
        tx_errors,
        tx_dropped,
    };
    (interface.name, stats)
}
