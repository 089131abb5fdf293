//! Validation of service specs.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::container::validate_container;
use super::dependency::validate_dependencies;
use super::name::validate_service_name;
use super::release::{validate_schedule, validate_steps};
use crate::{
    Balance, Constraint, EndpointMode, EndpointSpec, Invalid, LogFiles, NetworkMode, Placement, PortConfig,
    Resources, RestartCondition, ServiceMode, ServiceSpec, limits,
};

/// Checks a service's spec.
///
/// # Errors
/// The first invalid field, and what to change.
pub fn validate_service(spec: &ServiceSpec) -> Result<(), Invalid> {
    validate_service_name("name", &spec.name, spec.stack().is_some())?;
    let container = validate_container(&spec.task.container, Some(&spec.labels));
    container.map_err(|error| error.within("task.container"))?;
    if let Some(driver) = &spec.task.log_driver {
        LogFiles::of(driver).map_err(|error| error.within("task.log_driver"))?;
    }
    validate_resources(&spec.task.resources).map_err(|error| error.within("task.resources"))?;
    validate_mode(spec)?;
    for network in &spec.task.networks {
        crate::LinkOptions::read(&network.options)?;
    }
    validate_dependencies(spec)?;
    validate_schedule(spec)?;
    validate_steps(spec)?;
    super::route::validate_routes(spec)?;
    super::volume_policy::validate_volume_policies(spec)?;
    validate_network_mode(spec)?;
    validate_placement(&spec.task.placement).map_err(|error| error.within("task.placement"))?;
    Balance::of(&spec.labels)?;
    spec.validate_static_addresses()?;
    validate_endpoint(&spec.endpoint).map_err(|error| error.within("endpoint"))
}

/// Checks the number of tasks, and that a job or global service has no settings that it cannot use.
fn validate_mode(spec: &ServiceSpec) -> Result<(), Invalid> {
    let (replicas, at_a_time) = match spec.mode {
        ServiceMode::Replicated { replicas } => (replicas, 0),
        ServiceMode::ReplicatedJob { max_concurrent, total_completions } => {
            (total_completions, max_concurrent)
        }
        ServiceMode::Global | ServiceMode::GlobalJob => (0, 0),
    };
    if replicas.max(at_a_time) > limits::REPLICAS_MAX {
        let most = limits::REPLICAS_MAX;
        let reason = format!("{} is too many: a service can have at most {most}", replicas.max(at_a_time));
        return Err(Invalid::new("replicas", reason));
    }
    if spec.mode.is_job() && (spec.update.is_some() || spec.rollback.is_some()) {
        let reason = "a job is not updated in steps: any change to its tasks runs the whole job again";
        return Err(Invalid::new(if spec.update.is_some() { "update" } else { "rollback" }, reason));
    }
    if spec.mode.is_job() && spec.task.restart.condition == RestartCondition::Any {
        let reason = "a job's tasks are meant to end: set the restart condition to on-failure or none";
        return Err(Invalid::new("task.restart.condition", reason));
    }
    if spec.mode.is_global() && spec.task.placement.max_replicas_per_node != 0 {
        let reason = "a global service has one task on each node";
        return Err(Invalid::new("task.placement.max_replicas_per_node", reason));
    }
    Ok(())
}

/// A task on its node's network, or without a network, cannot use swarm networks or published ports.
fn validate_network_mode(spec: &ServiceSpec) -> Result<(), Invalid> {
    let owner = &spec.task.network_of;
    let mode = match spec.task.network_mode {
        NetworkMode::Swarm if owner.is_empty() => return Ok(()),
        NetworkMode::Host if owner.is_empty() => "host".to_owned(),
        NetworkMode::None if owner.is_empty() => "none".to_owned(),
        NetworkMode::None if *owner == spec.name => {
            return Err(Invalid::new("task.networks", "a service cannot share its own network"));
        }
        NetworkMode::None => format!("service:{owner}"),
        NetworkMode::Swarm | NetworkMode::Host => {
            let reason = format!("a service that shares the network of '{owner}' cannot be on another one");
            return Err(Invalid::new("task.networks", reason));
        }
    };
    if !owner.is_empty() {
        validate_service_name("task.networks", owner, spec.stack().is_some())?;
        let container = &spec.task.container;
        let of_owner = [
            ("endpoint.ports", !spec.endpoint.ports.is_empty()),
            ("task.container.dns", container.dns != Default::default()),
            ("task.container.hosts", !container.hosts.is_empty()),
        ];
        if let Some((path, _)) = of_owner.into_iter().find(|(_, is_set)| *is_set) {
            return Err(Invalid::new(
                path,
                format!("set this on '{owner}', whose network the service shares"),
            ));
        }
    }
    if !spec.task.networks.is_empty() {
        let reason = format!(
            "a service on the network '{mode}' cannot be on other networks: leave out that one or the others"
        );
        return Err(Invalid::new("task.networks", reason));
    }
    if !spec.endpoint.ports.is_empty() {
        let reason = format!("a service on the network '{mode}' has no published ports: leave them out");
        return Err(Invalid::new("endpoint.ports", reason));
    }
    Ok(())
}

fn validate_placement(placement: &Placement) -> Result<(), Invalid> {
    for (index, constraint) in placement.constraints.iter().enumerate() {
        constraint
            .parse::<Constraint>()
            .map_err(|error| Invalid { path: format!("constraints[{index}]"), ..error })?;
    }
    Ok(())
}

pub(super) fn validate_resources(resources: &Resources) -> Result<(), Invalid> {
    let amounts = [
        ("limits", resources.limits.nano_cpus, resources.limits.memory_bytes),
        ("reservations", resources.reservations.nano_cpus, resources.reservations.memory_bytes),
    ];
    for (path, nano_cpus, memory_bytes) in amounts {
        if nano_cpus != 0 && nano_cpus < limits::NANO_CPUS_MIN {
            return Err(Invalid::new(format!("{path}.nano_cpus"), "less than 0.001 CPUs".to_owned()));
        }
        if memory_bytes != 0 && memory_bytes < limits::MEMORY_BYTES_MIN {
            return Err(Invalid::new(format!("{path}.memory_bytes"), "less than 4 MiB".to_owned()));
        }
    }
    if resources.limits.swap_bytes.is_some_and(|bytes| bytes < -1) {
        return Err(Invalid::new("limits.swap_bytes", "must be a number of bytes, or -1 for unlimited"));
    }
    let reserved = &resources.reservations;
    let limit = &resources.limits;
    if limit.memory_bytes != 0 && reserved.memory_bytes > limit.memory_bytes {
        return Err(Invalid::new("reservations.memory_bytes", "more than the limit".to_owned()));
    }
    if limit.nano_cpus != 0 && reserved.nano_cpus > limit.nano_cpus {
        return Err(Invalid::new("reservations.nano_cpus", "more than the limit".to_owned()));
    }
    Ok(())
}

fn validate_endpoint(endpoint: &EndpointSpec) -> Result<(), Invalid> {
    if endpoint.mode == EndpointMode::Dnsrr && endpoint.ingress_ports().next().is_some() {
        let reason = "ports cannot be published on every node with endpoint mode dnsrr, which does not balance: publish them with \
                      mode host, or use endpoint mode vip";
        return Err(Invalid::new("ports", reason));
    }
    validate_ports(&endpoint.ports)
}

/// Checks each published port, and that no two clash.
pub(super) fn validate_ports(ports: &[PortConfig]) -> Result<(), Invalid> {
    // The addresses on which each port is published so far; none stands for all of them.
    let mut taken: BTreeMap<_, BTreeSet<Option<IpAddr>>> = BTreeMap::new();
    for (index, port) in ports.iter().enumerate() {
        if port.target == 0 {
            return Err(Invalid::new(format!("ports[{index}].target"), "a port is 1 to 65535"));
        }
        if port.address.is_some_and(|address| !can_be_node_address(address)) {
            let reason = "this cannot be the address of a node; leave it out to publish on all addresses";
            return Err(Invalid::new(format!("ports[{index}].address"), reason));
        }
        if port.published == 0 {
            continue;
        }
        let addresses = taken.entry((port.protocol, port.published)).or_default();
        if !addresses.insert(port.address) || (addresses.len() > 1 && addresses.contains(&None)) {
            let reason = format!("{}/{} is published twice", port.published, port.protocol);
            return Err(Invalid::new(format!("ports[{index}].published"), reason));
        }
    }
    Ok(())
}

/// Whether this can be the address of a node, written in its canonical form. Link-local addresses are
/// refused: several links may have the same one, so it is not clear without the link.
fn can_be_node_address(address: IpAddr) -> bool {
    let linked = matches!(address, IpAddr::V6(address) if address.is_unicast_link_local());
    !address.is_unspecified() && !address.is_multicast() && !linked && address == address.to_canonical()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{PortMode, Protocol};

    fn spec() -> ServiceSpec {
        let mut spec = ServiceSpec { name: "web".into(), ..ServiceSpec::default() };
        spec.task.container.image = "nginx:1".into();
        spec
    }

    #[test]
    fn a_small_spec_is_fine() {
        assert_eq!(validate_service(&spec()), Ok(()));
    }

    #[test]
    fn each_problem_names_its_field() {
        let mut bad = spec();
        bad.task.container.image.clear();
        assert_eq!(validate_service(&bad).unwrap_err().path, "task.container.image");

        let mut bad = spec();
        bad.task.resources.limits.memory_bytes = 1;
        assert_eq!(validate_service(&bad).unwrap_err().path, "task.resources.limits.memory_bytes");

        let mut bad = spec();
        let port = PortConfig {
            protocol: Protocol::Tcp,
            target: 80,
            published: 80,
            mode: PortMode::Ingress,
            address: None,
        };
        let at = |last| PortConfig { address: Some([127, 0, 0, last].into()), ..port };
        bad.endpoint.ports = vec![at(1), at(2), port];
        assert_eq!(validate_service(&bad).unwrap_err().path, "endpoint.ports[2].published");
        bad.endpoint.ports.pop();
        assert_eq!(validate_service(&bad), Ok(()), "two addresses may each have the port");
        for (address, good) in [
            ("::1", true),
            ("fd00::1", true),
            ("::", false),
            ("0.0.0.0", false),
            ("ff02::1", false),
            ("fe80::1", false),
            ("::ffff:10.0.0.1", false),
        ] {
            let address = address.parse().ok();
            bad.endpoint.ports = vec![at(1), PortConfig { address, ..port }];
            assert_eq!(validate_service(&bad).is_ok(), good, "{address:?}");
        }
        bad.endpoint.ports = vec![at(1)];

        bad.endpoint.mode = EndpointMode::Dnsrr;
        assert_eq!(validate_service(&bad).unwrap_err().path, "endpoint.ports");
        bad.endpoint.ports = vec![PortConfig { mode: PortMode::Host, ..port }];
        assert_eq!(validate_service(&bad), Ok(()));

        bad.task.container.environment = vec!["A={{.Task.Nam}}".into()];
        let reported = validate_service(&bad).unwrap_err().to_string();
        assert!(
            reported.starts_with("task.container.environment[0]: template: there is no .Task.Nam (in "),
            "{reported}"
        );
        bad.task.container.environment = vec!["A={{.Task.Name}}".into()];
        bad.task.container.hostname = "{{.Service.Name}}-{{.Task.Slot}}".into();
        assert_eq!(validate_service(&bad), Ok(()));

        bad.task.network_mode = NetworkMode::Host;
        assert_eq!(validate_service(&bad).unwrap_err().path, "endpoint.ports");
        assert_eq!(validate_service(&bad.clone().normalized()), Ok(()));
        bad.task.network_mode = NetworkMode::Swarm;

        bad.labels.insert(crate::BALANCE_LABEL.into(), "x".into());
        assert_eq!(validate_service(&bad).unwrap_err().path, "labels.skep.balance");
    }

    #[test]
    fn all_templates_of_a_service_share_one_limit() {
        let mut bad = spec();
        bad.labels.insert("a".into(), "x".repeat(100_000));
        let uses = |count: usize| format!("A={}", "{{.Service.Labels.a}}".repeat(count));
        bad.task.container.environment = vec![uses(20_000)];
        let reported = validate_service(&bad).unwrap_err().to_string();
        assert!(
            reported.starts_with("task.container.environment[0]: ") && reported.contains("the limit of"),
            "{reported}"
        );
        bad.task.container.environment = vec![uses(1); 20_000];
        let reported = validate_service(&bad).unwrap_err().to_string();
        assert!(
            reported.starts_with("task.container.environment[10]: ") && reported.ends_with("1 MiB"),
            "{reported}"
        );
    }

    #[test]
    fn every_port_can_be_published_once() {
        let port = |published| PortConfig {
            protocol: Protocol::Udp,
            target: published,
            published,
            mode: PortMode::Host,
            address: None,
        };
        let mut ports: Vec<PortConfig> = (1..=u16::MAX).map(port).collect();
        assert_eq!(validate_ports(&ports), Ok(()));
        ports.push(port(7));
        assert_eq!(validate_ports(&ports).unwrap_err().reason, "7/udp is published twice");
    }
}
