//! Shows a container's networks in the API's format.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use skep_engine::{ContainerInfo, NetworkConnection};
use skep_model::{LinkOptions, NamedNetwork, Subnet6, limits};
use skep_rest::EndpointAddress;

const COMPOSE_PROJECT_LABEL: &str = "com.docker.compose.project";

/// The fields of a container's connection to the default network that `NetworkSettings` repeats.
const ON_DEFAULT_NETWORK: [&str; 8] = [
    "EndpointID",
    "Gateway",
    "GlobalIPv6Address",
    "GlobalIPv6PrefixLen",
    "IPAddress",
    "IPPrefixLen",
    "IPv6Gateway",
    "MacAddress",
];

/// The network mode, in Docker's words.
pub(crate) fn network_mode(info: &ContainerInfo) -> String {
    match (&info.standalone, info.network_owner()) {
        (Some(standalone), _) => standalone.network.word(),
        (None, Some(owner)) => format!("container:{owner}"),
        (None, None) => "overlay".into(),
    }
}

/// The value of `NetworkSettings`, with the published ports.
pub(crate) fn settings(info: &ContainerInfo, ports: &Value) -> Value {
    let mut shown = json!({ "Networks": networks(info), "Ports": ports });
    // Docker shows the address on the default network here, too.
    let bridge = info.networks.iter().find(|connection| connection.name == limits::LOCAL_NAME);
    let none = NetworkConnection::default();
    let own = entry(info, bridge.unwrap_or(&none), &NamedNetwork::default());
    for name in ON_DEFAULT_NETWORK {
        shown[name] = own[name].clone();
    }
    shown
}

/// The networks by name. Those of a container that does not run have no addresses.
pub(crate) fn networks(info: &ContainerInfo) -> Value {
    let places = info.standalone.as_ref().map(|standalone| standalone.network.places()).unwrap_or_default();
    let mut places: BTreeMap<String, NamedNetwork> =
        places.into_iter().map(|place| (place.network.clone(), place)).collect();
    let mut shown = Map::new();
    // A proxy that picks any of these addresses could not reach the container on the ingress network. Compose has none.
    let hides_ingress = info.labels.contains_key(COMPOSE_PROJECT_LABEL) && info.networks.len() > 1;
    for connection in info.networks.iter().filter(|it| !(hides_ingress && it.name == limits::INGRESS_NAME)) {
        let place = places.remove(&connection.name).or_else(|| places.remove(&connection.network));
        shown.insert(connection.name.clone(), entry(info, connection, &place.unwrap_or_default()));
    }
    for (name, place) in places {
        shown.insert(name, entry(info, &NetworkConnection::default(), &place));
    }
    let mode = network_mode(info);
    if matches!(mode.as_str(), "host" | "none") {
        shown.insert(mode, entry(info, &NetworkConnection::default(), &NamedNetwork::default()));
    }
    Value::Object(shown)
}

fn entry(info: &ContainerInfo, connection: &NetworkConnection, place: &NamedNetwork) -> Value {
    let some = |list: Vec<String>| (!list.is_empty()).then_some(list);
    let links = place.links.iter().map(|(name, container)| format!("{container}:{name}")).collect();
    let is_connected = !connection.address.is_empty();
    let short = info.id.chars().take(12).collect();
    let mut names =
        [vec![info.name.clone()], place.aliases.clone(), vec![short, info.hostname.clone()]].concat();
    let mut seen = BTreeSet::new();
    names.retain(|name| is_connected && seen.insert(name.clone()));
    let bits6 = connection.subnet6.parse::<Subnet6>().map_or(0, |subnet| subnet.prefix_bits);
    let mut options = if is_connected { &connection.options } else { &place.options }.clone();
    let mac = options.remove(LinkOptions::MAC).unwrap_or_default();
    let chosen = EndpointAddress {
        ipv4_address: place.address.map(|it| it.to_string()).unwrap_or_default(),
        ipv6_address: place.address6.map(|it| it.to_string()).unwrap_or_default(),
    };
    json!({
        "NetworkID": connection.network,
        "Aliases": some(place.aliases.clone()),
        "Links": some(links),
        "IPAMConfig": (place.address.is_some() || place.address6.is_some()).then_some(chosen),
        "IPAddress": connection.address,
        "IPPrefixLen": connection.prefix_bits,
        "GlobalIPv6Address": connection.address6().map(|address| address.to_string()).unwrap_or_default(),
        "GlobalIPv6PrefixLen": bits6,
        "Gateway": connection.gateway,
        "IPv6Gateway": "",
        "MacAddress": if is_connected { info.mac_address() } else { mac },
        "EndpointID": if is_connected { info.id.as_str() } else { "" },
        "DNSNames": some(names),
        "DriverOpts": (!options.is_empty()).then_some(options),
        "GwPriority": 0,
    })
}
