//! Converts a container's stored connections to what the network needs.

use std::os::fd::OwnedFd;

use skep_model::limits::INGRESS_NAME;
use skep_model::{LinkOptions, PortConfig, PublishedPort, Subnet};
use skep_network::{Address, Sandbox};

use super::container::ContainerInfo;
use crate::networks::{HostPort, MTU_BYTES, NetworkConnection};

/// What the network needs to know about a container.
pub(crate) fn sandbox(info: &ContainerInfo, namespace: OwnedFd) -> Sandbox {
    let short: String = info.id.chars().take(12).collect();
    let mut names = vec![info.name.clone(), short];
    if !names.contains(&info.hostname) {
        names.push(info.hostname.clone());
    }
    Sandbox {
        container: info.id.clone(),
        task: info.task_id(),
        namespace,
        addresses: addresses(&info.networks),
        egress: info.egress,
        names,
        nameservers: info.dns.nameservers.iter().filter_map(|text| text.parse().ok()).collect(),
        published: info.ports.iter().filter_map(published).collect(),
        links: links(info),
        network_names: info
            .networks
            .iter()
            .filter_map(|one| Some((one.network.parse().ok()?, one.name.clone())))
            .collect(),
        // One link carries all its networks.
        mtu: info.networks.iter().map(|one| one.mtu.map_or(MTU_BYTES, u32::from)).min(),
    }
}

impl ContainerInfo {
    /// The hardware address of its link; empty without one.
    pub fn mac_address(&self) -> String {
        let all = addresses(&self.networks);
        if all.is_empty() { String::new() } else { skep_network::mac_of(&all) }
    }
}

fn published(port: &HostPort) -> Option<PublishedPort> {
    let PortConfig { protocol, target, published, address, .. } = port.config()?;
    Some(PublishedPort { protocol, published, target, address })
}

/// Puts the address that published ports lead to first, which makes it the source address for traffic to the
/// outside. A UDP server that is bound to no address answers from the source address, and the answer gets
/// back through the port only if it comes from the address that was asked.
fn addresses(connections: &[NetworkConnection]) -> Vec<Address> {
    let (ingress, others): (Vec<_>, Vec<_>) =
        connections.iter().partition(|connection| connection.name == INGRESS_NAME);
    ingress.into_iter().chain(others).filter_map(address).collect()
}

fn address(connection: &NetworkConnection) -> Option<Address> {
    Some(Address {
        network: connection.network.parse().ok()?,
        address: connection.address.parse().ok()?,
        subnet: Subnet { address: connection.subnet.parse().ok()?, prefix_bits: connection.prefix_bits },
        subnet6: connection.subnet6.parse().ok(),
        internal: connection.internal,
        names: connection.aliases.clone(),
        host: connection.gateway.parse().ok(),
        chosen6: connection.chosen6,
        link: LinkOptions::read(&connection.options).unwrap_or_default(),
    })
}

/// The names that only this container knows.
fn links(info: &ContainerInfo) -> Vec<(String, String)> {
    let places = info.standalone.as_ref().map(|standalone| standalone.network.places());
    places.unwrap_or_default().into_iter().flat_map(|place| place.links).collect()
}

#[cfg(test)]
mod tests {
    use skep_model::NetworkId;

    use super::*;

    #[test]
    fn what_goes_outside_comes_from_where_ports_lead_to() {
        let connection = |network: u64, name: &str| NetworkConnection {
            network: NetworkId::new(network.into()).to_string(),
            name: name.to_owned(),
            address: format!("10.0.{network}.2"),
            subnet: format!("10.0.{network}.0"),
            prefix_bits: 24,
            ..NetworkConnection::default()
        };
        let order = |connections: &[NetworkConnection]| -> Vec<String> {
            addresses(connections).iter().map(|one| one.address.to_string()).collect()
        };
        let (one, two) = (connection(1, "a_default"), connection(2, "b_default"));
        assert_eq!(order(&[one.clone(), two.clone()]), ["10.0.1.2", "10.0.2.2"]);
        assert_eq!(order(&[one, two, connection(3, INGRESS_NAME)]), ["10.0.3.2", "10.0.1.2", "10.0.2.2"]);
    }
}
