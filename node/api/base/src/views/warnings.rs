//! Warnings for the swarm's operator, shown by `skep info` and when managers change.

use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};

use axum::http::{HeaderMap, header};
use skep_manager::doctor::pool_warning;
use skep_model::{
    HostFacts, HostRanges, Mount, MountKind, NodeId, NodeProperty, NodeRole, ServiceId, ServiceSpec, Subnet,
    UpdateOrder,
};
use skep_rest::{HostConfig, Node, RaftSettings};
use skep_store::View;

/// For answers that have no field for warnings in Docker's API. Few clients show these headers, so they are logged too.
pub fn as_headers(warnings: &[String]) -> HeaderMap {
    let mut headers = HeaderMap::new();
    for warning in warnings {
        tracing::warn!("{}", warning.escape_debug());
        if let Ok(value) = format!("299 - {warning:?}").parse() {
            headers.append(header::WARNING, value);
        }
    }
    headers
}

/// Warns of the settings of Raft that are fixed. As in Docker, 0 asks for the default.
pub fn of_raft(wanted: &RaftSettings) -> Vec<String> {
    let fixed = [
        ("LogEntriesForSlowFollowers", wanted.log_entries_for_slow_followers, 500),
        ("ElectionTick", wanted.election_tick, 10),
        ("HeartbeatTick", wanted.heartbeat_tick, 1),
    ];
    let changed = fixed.into_iter().filter(|(_, wanted, own)| wanted.is_some_and(|it| it != 0 && it != *own));
    changed.map(|(name, _, own)| format!("Raft.{name} cannot be changed, and stays {own}")).collect()
}

/// Warns of the driver options of a service's networks that have no effect.
pub fn of_links(spec: &ServiceSpec) -> impl Iterator<Item = String> {
    let warnings = skep_model::LinkOptions::warnings(spec.task.networks.iter().map(|it| &it.options));
    warnings.into_iter().map(|warning| format!("service {}: {warning}", spec.name))
}

/// Warnings about the cgroup controllers that the host lacks, as far as they are `used`.
pub fn of_limits(host: &HostFacts, used: impl Fn(&str) -> bool) -> Vec<String> {
    let missing = host.missing_controllers.iter().filter(|name| used(name));
    let warning = |name| {
        format!(
            "{name} limits have no effect on this node: its kernel lacks that cgroup controller (see skep doctor)"
        )
    };
    missing.map(warning).collect()
}

/// Warnings about limits of a container that this host cannot enforce.
pub fn of_container(host: &HostFacts, wanted: &HostConfig) -> Vec<String> {
    of_limits(host, |controller| match controller {
        "memory" => wanted.memory != 0 || wanted.memory_reservation != 0,
        "cpu" => wanted.nano_cpus != 0 || wanted.cpu_quota > 0 || wanted.cpu_shares != 0,
        "cpuset" => !wanted.cpuset_cpus.is_empty() || !wanted.cpuset_mems.is_empty(),
        "pids" => wanted.pids_limit.is_some_and(|most| most > 0),
        _ => wanted.blkio_weight != 0,
    })
}

/// Warns of the volumes of a standalone container whose data a service has on another node.
pub fn of_mounts(view: &View, node: NodeId, mounts: &[Mount]) -> Vec<String> {
    let elsewhere = mounts.iter().filter_map(|mount| {
        let MountKind::Volume(volume) = &mount.kind else { return None };
        let is_here = view.volumes_named(&volume.name, Some(node)).next().is_some();
        view.volumes_named(&volume.name, None).next().filter(|_| !is_here)
    });
    let said = elsewhere.map(|it| {
        format!(
            "{} has its volume {} on {}: this container gets another one of that name",
            it.service, it.name, it.hostname
        )
    });
    said.collect()
}

/// Warnings about the swarm's state: an even number of managers, wrong clocks, full disks, and a pool that
/// overlaps the hosts' network.
pub fn of(view: &View) -> Vec<String> {
    let managers = view.nodes().filter(|node| node.spec.role == NodeRole::Manager).count();
    let clocks = view.nodes().filter_map(|node| {
        let clock = Node::from(&**node).status.clock()?;
        Some(format!("the clock of {} is {clock}", node.description.hostname))
    });
    let full = view.nodes().filter(|node| node.description.disk_full);
    let disks =
        full.map(|node| format!("the disk of {} is full: it gets no new tasks", node.description.hostname));
    even(managers).into_iter().chain(clocks).chain(disks).chain(pool_warning(view)).collect()
}

/// Warns if an update of the service would start a task on a volume that its predecessor still writes.
pub fn of_service(spec: &ServiceSpec) -> Option<String> {
    let overlaps =
        [spec.update, spec.rollback].into_iter().flatten().any(|it| it.order == UpdateOrder::StartFirst);
    let volume = spec.written_volumes(ServiceId::new(0), 1).into_iter().next().filter(|_| overlaps)?;
    Some(format!(
        "service {} is updated or rolled back start-first, so an old and a new task write to volume {volume} at the same \
         time; use stop-first for a database",
        spec.name
    ))
}

/// Warns if `start-first` cannot always keep the old task until the new one runs.
pub fn of_order(spec: &ServiceSpec) -> Option<String> {
    if spec.update?.order != UpdateOrder::StartFirst {
        return None;
    }
    let obstacle = match spec.endpoint.host_ports().find(|port| port.published != 0) {
        Some(port) => format!("its host port {}", port.published),
        None if spec.task.placement.max_replicas_per_node > 0 => "max_replicas_per_node".to_owned(),
        None => return None,
    };
    let name = &spec.name;
    Some(if spec.canary.is_some() {
        format!(
            "the canary of service {name} waits if {obstacle} leaves no node for it. To update without it then: skep service \
             promote {name}"
        )
    } else {
        format!(
            "service {name} is updated start-first, but if {obstacle} leaves no node for a new task, the old one stops first"
        )
    })
}

/// Warns of placement preferences that have no effect: as in Docker, tasks are spread only over labels.
pub fn of_spread(spec: &ServiceSpec) -> impl Iterator<Item = String> {
    let is_label = |key: &&String| {
        matches!(NodeProperty::of(key), NodeProperty::NodeLabel(_) | NodeProperty::EngineLabel(_))
    };
    let others = spec.task.placement.spread.iter().filter(move |key| !is_label(key));
    others.map(|key| {
        format!("service {} is not spread over '{key}': name a label, like node.labels.NAME", spec.name)
    })
}

/// Warns if the subnet for a network of this host overlaps one of the host's addresses or routes.
pub fn of_subnet(subnet: Subnet, host: &HostRanges) -> Option<String> {
    let range = host.all().find(|range| range.overlaps(subnet))?;
    Some(format!(
        "the subnet {subnet} overlaps {range}, which this host has or routes to, so containers cannot reach other hosts \
         at those addresses; choose another subnet, or leave it out to get a free one"
    ))
}

/// Warns if this manager advertises an address that its host does not have.
pub fn of_address(advertised: &str) -> Option<String> {
    let address: IpAddr = advertised.parse().ok()?;
    // A socket can only be bound to an address that this host has.
    let foreign = UdpSocket::bind((address, 0)).err()?.kind() == ErrorKind::AddrNotAvailable;
    foreign.then(|| {
        format!(
            "this manager advertises {address}, which is no address of this host. This is only right behind \
             NAT; otherwise other nodes cannot join. To fix it while this is the only manager: skep swarm init \
             --force-new-cluster --advertise-addr ADDRESS"
        )
    })
}

/// An even number of managers survives no more failures than the odd number below it, because a majority
/// needs one more.
fn even(managers: usize) -> Option<String> {
    if managers == 0 || managers % 2 == 1 {
        return None;
    }
    let failures =
        if managers == 2 { "either fails".to_owned() } else { format!("{} of them fail", managers / 2) };
    Some(format!(
        "{managers} managers are no safer than {}: if {failures}, the swarm stops. Promote one more node to manager, or \
         demote one",
        managers - 1
    ))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use skep_model::{Canary, PortConfig, PortMode, Protocol, UpdateConfig};

    use super::*;

    #[test]
    fn only_an_address_that_is_not_this_hosts_is_warned_about() {
        // An address reserved for documentation, which no host has.
        assert!(of_address("192.0.2.1").unwrap().contains("192.0.2.1, which is no address of this host"));
        assert_eq!((of_address("127.0.0.1"), of_address("")), (None, None));
    }

    #[test]
    fn start_first_warns_of_what_can_leave_no_node_for_the_new_task() {
        let update = Some(UpdateConfig { order: UpdateOrder::StartFirst, ..UpdateConfig::default() });
        let mut spec = ServiceSpec { name: "web".into(), update, ..ServiceSpec::default() };
        assert_eq!(of_order(&spec), None);
        spec.task.placement.max_replicas_per_node = 1;
        assert!(
            of_order(&spec)
                .unwrap()
                .ends_with("max_replicas_per_node leaves no node for a new task, the old one stops first")
        );
        spec.endpoint.ports.push(PortConfig {
            protocol: Protocol::Tcp,
            target: 80,
            published: 8080,
            mode: PortMode::Host,
            address: None,
        });
        spec.canary = Some(Canary { share_ppm: 100_000, period: Duration::from_secs(60) });
        let warning = of_order(&spec).unwrap();
        assert!(
            warning.contains("host port 8080") && warning.ends_with("skep service promote web"),
            "{warning}"
        );
        spec.update = None;
        assert_eq!(of_order(&spec), None);
    }

    #[test]
    fn only_an_even_number_is_warned_about() {
        for odd in [0, 1, 3, 5] {
            assert_eq!(even(odd), None);
        }
        assert!(even(2).unwrap().starts_with("2 managers are no safer than 1: if either fails, "));
        assert!(even(4).unwrap().starts_with("4 managers are no safer than 3: if 2 of them fail, "));
    }

    #[test]
    fn only_a_container_with_such_a_limit_is_told_of_a_missing_controller() {
        let host = HostFacts { missing_controllers: vec!["memory".into()], ..HostFacts::default() };
        assert!(of_container(&host, &HostConfig { nano_cpus: 1, ..HostConfig::default() }).is_empty());
        let reported = of_container(&host, &HostConfig { memory_reservation: 1, ..HostConfig::default() });
        assert!(reported[0].starts_with("memory limits have no effect"), "{reported:?}");
    }
}
