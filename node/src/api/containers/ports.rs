//! Shows a container's ports in the API's format.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde_json::{Value, json};
use skep_engine::{ContainerInfo, ContainerState, HostPort, Phase};
use skep_rest::PortSummary;

/// The ports for a list of containers.
pub(crate) fn port_list(info: &ContainerInfo, state: &ContainerState) -> Vec<PortSummary> {
    let published = info.ports.iter().map(|port| PortSummary {
        ip: address(port),
        private_port: port.target,
        public_port: Some(port.published),
        kind: port.protocol.clone(),
    });
    let others = only_exposed(info, state).into_iter().filter_map(|key| {
        let (port, kind) = key.split_once('/')?;
        Some(PortSummary { private_port: port.parse().ok()?, kind: kind.into(), ..PortSummary::default() })
    });
    others.chain(published).collect()
}

/// The ports of one container: `{"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8080"}], "443/tcp": null}`.
pub(crate) fn port_map(info: &ContainerInfo, state: &ContainerState) -> Value {
    let mut all = by_target(
        &info.ports,
        |open| json!({ "HostIp": address(open), "HostPort": open.published.to_string() }),
    );
    only_exposed(info, state).into_iter().for_each(|key| all[key] = Value::Null);
    all
}

/// The ports as they were requested; an empty port stands for any free one.
pub(crate) fn bindings(ports: &[HostPort]) -> Value {
    by_target(ports, |wanted| {
        let address = wanted.address.map(|address| address.to_string()).unwrap_or_default();
        let port = if wanted.published == 0 { String::new() } else { wanted.published.to_string() };
        json!({ "HostIp": address, "HostPort": port })
    })
}

/// The ports that are exposed and not published, while the container can be reached on them.
fn only_exposed(info: &ContainerInfo, state: &ContainerState) -> Vec<String> {
    if state.phase != Phase::Running || info.networks.is_empty() {
        return Vec::new();
    }
    let exposed = info.settings.exposed_ports.iter().cloned();
    let whole = exposed.map(|port| if port.contains('/') { port } else { format!("{port}/tcp") });
    whole.filter(|exposed| info.ports.iter().all(|port| key(port) != *exposed)).collect()
}

fn by_target(ports: &[HostPort], place: impl Fn(&HostPort) -> Value) -> Value {
    let mut all: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for port in ports {
        all.entry(key(port)).or_default().push(place(port));
    }
    json!(all)
}

fn key(port: &HostPort) -> String {
    format!("{}/{}", port.target, port.protocol)
}

fn address(port: &HostPort) -> String {
    port.address.unwrap_or(Ipv4Addr::UNSPECIFIED.into()).to_string()
}
