//! Reads the counters of this node and its containers, and records their history.

use std::path::Path;
use std::sync::Weak;
use std::time::Duration;

use nix::sys::statvfs::statvfs;
use skep_engine::{Container, Interface, Usage, is_container_link};
use skep_model::{SERVICE_ID_LABEL, STACK_LABEL, Timestamp};
use skep_node_base::state::engine::NodeEngine;
use skep_node_base::state::node::Node;
use skep_runtime::Env;
use skep_usage::{ContainerReading, Counters, History, Reading, host_counters, is_hardware_link};

/// Records the history until it is dropped.
pub(crate) async fn record(node: Weak<Node>, env: Env, mut history: History) {
    let clock = || Duration::from_nanos(env.now().as_nanos());
    let mut failing = false;
    loop {
        // A timer may end a moment before the clock has reached the second.
        let now = clock().as_secs_f64().round() as u64;
        let Some(reading) = node.upgrade().map(|node| read(&env, &node.engine, &node.directories.data_root))
        else {
            return;
        };
        let reading = reading.await;
        let Ok((added, back)) =
            env.spawn_blocking("history", move || (history.add(reading, now), history)).await
        else {
            return;
        };
        history = back;
        if let (Err(error), false) = (&added, failing) {
            tracing::warn!(%error, "cannot record what this node uses, so its plots will have a gap");
        }
        failing = added.is_err();
        env.sleep(Duration::from_secs(history.due(now.max(clock().as_secs()))).saturating_sub(clock())).await;
    }
}

/// Reads all counters now.
pub(crate) fn read(
    env: &Env,
    engine: &NodeEngine,
    data_root: &Path,
) -> impl Future<Output = Reading> + use<> {
    let (engine, clock, data_root) = (engine.running(), env.clone(), data_root.to_owned());
    let work = move || {
        let (at, now) = (clock.uptime(), clock.now());
        let (node, disk_size_bytes) = of_host(&data_root);
        let usages = engine.iter().flat_map(|engine| engine.containers.meter.usages());
        let containers =
            usages.map(|(one, usage)| (one.info.id.clone(), of_container(&one, &usage, now))).collect();
        Reading { at, node, disk_size_bytes, containers }
    };
    let env = env.clone();
    async move { env.spawn_blocking("usage", work).await.unwrap_or_default() }
}

/// The host's counters, and the size of its disk.
fn of_host(data_root: &Path) -> (Counters, u64) {
    let links = Interface::of_process(std::process::id()).into_iter();
    let links = links.filter(|link| !is_container_link(&link.name) && !link.name.starts_with("skep"));
    // Other links would count the same bytes again. But a host that is a container itself has only those.
    let (hardware, others): (Vec<_>, Vec<_>) = links.partition(|link| is_hardware_link(&link.name));
    let (received_bytes, sent_bytes) = traffic(if hardware.is_empty() { &others } else { &hardware });
    // As in `df`, the space that is reserved for root counts neither as used nor as free.
    let space = statvfs(data_root).map(|disk| {
        let blocks = [disk.blocks().saturating_sub(disk.blocks_free()), disk.blocks_available()];
        blocks.map(|count| count.saturating_mul(disk.fragment_size()))
    });
    let [disk_bytes, free] = space.unwrap_or_default();
    (Counters { received_bytes, sent_bytes, disk_bytes, ..host_counters() }, disk_bytes.saturating_add(free))
}

fn of_container(container: &Container, usage: &Usage, now: Timestamp) -> ContainerReading {
    let (info, groups) = (&container.info, &usage.groups);
    let label = |key: &str| info.task.as_ref().and(info.labels.get(key)).cloned().unwrap_or_default();
    let (received_bytes, sent_bytes) = traffic(&usage.interfaces);
    ContainerReading {
        name: info.name.clone(),
        task: info.task.clone().unwrap_or_default(),
        service: label(SERVICE_ID_LABEL),
        service_name: label("com.docker.swarm.service.name"),
        stack: label(STACK_LABEL),
        age: now.since(Timestamp::from_nanos(container.state.get().started_ns)),
        memory_limit_bytes: groups.memory_limit_bytes,
        counters: Counters {
            cpu_ns: groups.cpu_ns,
            memory_bytes: groups.memory_bytes,
            disk_bytes: 0,
            read_bytes: groups.disk_read_bytes,
            written_bytes: groups.disk_write_bytes,
            received_bytes,
            sent_bytes,
            stalled_us: groups.stalled_us,
        },
    }
}

/// Bytes received, and bytes sent.
fn traffic(links: &[Interface]) -> (u64, u64) {
    (links.iter().map(|link| link.received[0]).sum(), links.iter().map(|link| link.sent[0]).sum())
}
