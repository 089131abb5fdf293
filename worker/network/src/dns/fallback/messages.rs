//! What the daemon tells the process. Both are the same build, so nothing here has to stay compatible.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use skep_model::{NetworkId, ServiceId};

use crate::dns::zones::{Zone, Zones};
use crate::dns::{ContainerDns, DnsClient, DnsServers, NamedAttachment};

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Message {
    Names(Vec<SentZone>),
    /// Comes with the container's two sockets.
    Container(String, SentContainer),
    Gone(String),
    Heartbeat,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SentZone {
    network: u128,
    is_ingress: bool,
    subnet: Option<String>,
    subnet6: Option<String>,
    names: Vec<(String, Vec<Ipv4Addr>)>,
    pointers: Vec<(Ipv4Addr, String)>,
}

impl SentZone {
    pub(super) fn all_of(zones: &Zones) -> Vec<Self> {
        let addresses =
            |entries: &[(ServiceId, Ipv4Addr)]| entries.iter().map(|(_, address)| *address).collect();
        let each = zones.zones.iter().map(|(network, zone)| Self {
            network: network.value(),
            is_ingress: zones.ingress == Some(*network),
            subnet: zone.subnet.map(|subnet| subnet.to_string()),
            subnet6: zone.subnet6.map(|subnet| subnet.to_string()),
            names: zone.names.iter().map(|(name, entries)| (name.clone(), addresses(entries))).collect(),
            pointers: zone
                .pointers
                .iter()
                .filter_map(|(address, names)| Some((*address, names.last()?.1.clone())))
                .collect(),
        });
        each.collect()
    }

    pub(super) fn add_to(&self, zones: &mut Zones) {
        // Whose a name is matters only for its removal.
        let (network, service) = (NetworkId::new(self.network), ServiceId::new(0));
        let entries = |addresses: &[Ipv4Addr]| addresses.iter().map(|address| (service, *address)).collect();
        let zone = Zone {
            subnet: self.subnet.as_ref().and_then(|text| text.parse().ok()),
            subnet6: self.subnet6.as_ref().and_then(|text| text.parse().ok()),
            names: self.names.iter().map(|(name, addresses)| (name.clone(), entries(addresses))).collect(),
            pointers: self
                .pointers
                .iter()
                .map(|(address, name)| (*address, vec![(service, name.clone())]))
                .collect(),
        };
        zones.zones.insert(network, zone);
        if self.is_ingress {
            zones.ingress = Some(network);
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SentContainer {
    places: Vec<(u128, Ipv4Addr, Option<Ipv6Addr>, Vec<String>)>,
    egress: bool,
    ipv6: bool,
    links: BTreeMap<String, String>,
    network_names: Vec<(u128, String)>,
    upstreams: DnsServers,
}

impl From<&ContainerDns> for SentContainer {
    fn from(ContainerDns { asker, places, upstreams }: &ContainerDns) -> Self {
        Self {
            places: places
                .iter()
                .map(|it| (it.network.value(), it.address, it.address6, it.names.clone()))
                .collect(),
            egress: asker.egress,
            ipv6: asker.ipv6,
            links: asker.links.clone(),
            network_names: asker.network_names.iter().map(|(id, name)| (id.value(), name.clone())).collect(),
            upstreams: DnsServers::clone(upstreams),
        }
    }
}

impl From<&SentContainer> for ContainerDns {
    fn from(sent: &SentContainer) -> Self {
        let place = |(id, address, address6, names)| NamedAttachment {
            network: NetworkId::new(id),
            address,
            address6,
            names,
        };
        let places: Vec<NamedAttachment> = sent.places.iter().cloned().map(place).collect();
        let asker = DnsClient {
            networks: places.iter().map(|place| place.network).collect(),
            addresses: places.iter().map(|place| place.address).collect(),
            egress: sent.egress,
            ipv6: sent.ipv6,
            links: sent.links.clone(),
            network_names: sent
                .network_names
                .iter()
                .map(|(id, name)| (NetworkId::new(*id), name.clone()))
                .collect(),
        };
        Self { asker, places, upstreams: Arc::new(sent.upstreams.clone()) }
    }
}
