//! The metrics of every node: its daemon, its host and its containers.

use skep_api_base::host::parts::Host;
use skep_usage::{ContainerReading, Counters, Reading};

use super::sheet::{Labels, Sheet, Values, labels};

pub(super) fn daemon(sheet: &mut Sheet, host: &Host) {
    let facts = host.daemon.facts();
    let info = labels([
        ("architecture", &facts.host.architecture),
        ("daemon_id", &facts.id),
        ("kernel", &facts.host.kernel_version),
        ("os", &facts.host.operating_system),
        ("os_type", "linux"),
        ("version", env!("CARGO_PKG_VERSION")),
    ]);
    sheet.gauges("engine_daemon_engine_info", "Versions of Skep and its host.", [(info, 1)]);
    sheet.gauge("engine_daemon_engine_cpus_cpus", "CPUs of the host.", facts.host.cpus);
    sheet.gauge("engine_daemon_engine_memory_bytes", "Memory of the host.", facts.host.memory_bytes);
    let containers = host.containers.containers();
    let count = |state: &str| containers.iter().filter(|container| container.state == state).count();
    let (running, paused) = (count("running"), count("paused"));
    let states = [("running", running), ("paused", paused), ("stopped", containers.len() - running - paused)];
    let states = states.map(|(state, count)| (labels([("state", state)]), count as u64));
    sheet.gauges("engine_daemon_container_states_containers", "Containers by state.", states);
}

pub(super) fn usage(sheet: &mut Sheet, reading: &Reading) {
    counters(sheet, "skep_node", &[(Vec::new(), reading.node)]);
    sheet.gauge(
        "skep_node_disk_used_bytes",
        "Used space on the disk with Skep's data.",
        reading.node.disk_bytes,
    );
    sheet.gauge("skep_node_disk_size_bytes", "Size of the disk with Skep's data.", reading.disk_size_bytes);
    let named = |one: &ContainerReading| {
        labels([("name", &one.name), ("service", &one.service_name), ("stack", &one.stack)])
    };
    let containers = || reading.containers.values();
    counters(
        sheet,
        "skep_container",
        &containers().map(|one| (named(one), one.counters)).collect::<Vec<_>>(),
    );
    let limits = containers().filter_map(|one| Some((named(one), one.memory_limit_bytes?)));
    sheet.gauges("skep_container_memory_limit_bytes", "The limit of memory, if there is one.", limits);
}

fn counters(sheet: &mut Sheet, prefix: &str, all: &[(Labels, Counters)]) {
    let mut add = |name: &str, help, unit: f64, read: fn(&Counters) -> u64| {
        let values = all.iter().map(|(labels, counters)| (labels.clone(), read(counters) as f64 / unit));
        sheet.add(&format!("{prefix}_{name}"), help, Values::Counters(values.collect()));
    };
    add("cpu_seconds", "CPU time.", 1e9, |of| of.cpu_ns);
    add("disk_read_bytes", "Read from disks.", 1.0, |of| of.read_bytes);
    add("disk_written_bytes", "Written to disks.", 1.0, |of| of.written_bytes);
    add("network_received_bytes", "Received from the network.", 1.0, |of| of.received_bytes);
    add("network_sent_bytes", "Sent to the network.", 1.0, |of| of.sent_bytes);
    add("pressure_cpu_seconds", "Time in which a process waited for a CPU.", 1e6, |of| of.stalled_us[0]);
    add("pressure_memory_seconds", "Time in which a process waited for memory.", 1e6, |of| of.stalled_us[1]);
    add("pressure_io_seconds", "Time in which a process waited for a disk.", 1e6, |of| of.stalled_us[2]);
    let memory = all.iter().map(|(labels, counters)| (labels.clone(), counters.memory_bytes));
    sheet.gauges(&format!("{prefix}_memory_bytes"), "Memory without the cache that can be dropped.", memory);
}
