//! The names from the endpoint table, network by network.

use std::collections::{BTreeMap, HashMap};
use std::net::{Ipv4Addr, Ipv6Addr};

use skep_model::limits::INGRESS_NAME;
use skep_model::{Backend, EndpointService, EndpointTable, NetworkId, ServiceId, Subnet, Subnet6};

/// The names from the endpoint table, network by network.
#[derive(Debug, Default)]
pub(crate) struct Zones {
    pub(super) zones: BTreeMap<NetworkId, Zone>,
    /// The ingress network, on which containers cannot reach each other.
    pub(super) ingress: Option<NetworkId>,
}

/// The names on one network in lower case, each with the services that have it: several services may share an
/// alias.
#[derive(Debug, Default)]
pub(super) struct Zone {
    pub(super) subnet: Option<Subnet>,
    pub(super) subnet6: Option<Subnet6>,
    pub(super) names: HashMap<String, Vec<(ServiceId, Ipv4Addr)>>,
    pub(super) pointers: HashMap<Ipv4Addr, Vec<(ServiceId, String)>>,
}

impl Zones {
    /// Adds the names of a table.
    pub(crate) fn add(&mut self, table: &EndpointTable) {
        for network in &table.networks {
            let zone = self.zones.entry(network.id).or_default();
            (zone.subnet, zone.subnet6) = (Some(network.subnet), network.subnet6);
            if network.name == INGRESS_NAME {
                self.ingress = Some(network.id);
            }
        }
        for service in &table.services {
            self.each(service, Zone::add);
        }
    }

    /// Removes the names of a table's services, and the subnets of its networks.
    pub(crate) fn remove(&mut self, table: &EndpointTable) {
        for network in &table.networks {
            if let Some(zone) = self.zones.get_mut(&network.id) {
                (zone.subnet, zone.subnet6) = (None, None);
            }
        }
        for service in &table.services {
            self.each(service, Zone::remove);
        }
        self.zones.retain(|_, zone| !zone.is_empty());
    }

    /// The addresses for a name in lower case; none if the name does not exist.
    pub(crate) fn addresses(&self, network: NetworkId, name: &str) -> Option<Vec<Ipv4Addr>> {
        let mut found = Vec::new();
        for (_, address) in self.zones.get(&network)?.names.get(name)? {
            if !found.contains(address) && !address.is_unspecified() {
                found.push(*address);
            }
        }
        Some(found)
    }

    /// The IPv6 address that belongs to an IPv4 address of the network; none without IPv6.
    pub(crate) fn address6(&self, network: NetworkId, address: Ipv4Addr) -> Option<Ipv6Addr> {
        let zone = self.zones.get(&network)?;
        zone.subnet6?.derive(zone.subnet?, address)
    }

    /// The IPv4 address of the network to which this IPv6 address belongs.
    pub(crate) fn origin(&self, network: NetworkId, address: Ipv6Addr) -> Option<Ipv4Addr> {
        let zone = self.zones.get(&network)?;
        zone.subnet6?.origin(zone.subnet?, address)
    }

    /// The name of an address.
    pub(crate) fn name(&self, network: NetworkId, address: Ipv4Addr) -> Option<&str> {
        self.zones.get(&network)?.pointers.get(&address)?.last().map(|(_, name)| name.as_str())
    }

    /// Whether the address is in the network's subnet.
    pub(crate) fn has(&self, network: NetworkId, address: Ipv4Addr) -> bool {
        let subnet = self.zones.get(&network).and_then(|zone| zone.subnet);
        subnet.is_some_and(|subnet| subnet.contains(address))
    }

    /// Calls `act` for each name and address of the service, on each of its networks.
    fn each(&mut self, service: &EndpointService, mut act: impl FnMut(&mut Zone, Name<'_>)) {
        for vip in &service.vips {
            let zone = self.zones.entry(vip.network).or_default();
            let mut named = |name: &str, address, pointer| {
                act(zone, Name { service: service.id, name: &name.to_lowercase(), address, pointer });
            };
            let ready = || service.serving();
            let tasks = || ready().filter_map(|backend| address_on(backend, vip.network));
            for name in std::iter::once(&service.name).chain(&vip.aliases) {
                for address in tasks().chain([Ipv4Addr::UNSPECIFIED]) {
                    named(&format!("tasks.{name}"), address, None);
                }
                match vip.address {
                    Some(address) => named(name, address, Some(&service.name)),
                    None => {
                        tasks().chain([Ipv4Addr::UNSPECIFIED]).for_each(|address| named(name, address, None))
                    }
                }
            }
            for backend in &service.backends {
                let Some(address) = address_on(backend, vip.network) else { continue };
                let id = backend.task.to_string();
                named(&backend.name, address, Some(&backend.name));
                named(&format!("{}.{id}", backend.name), address, None);
                named(&id, address, None);
                for prefix in &service.slot_prefixes {
                    named(&format!("{prefix}{}", backend.slot().unwrap_or_default()), address, None);
                }
            }
        }
    }
}

/// One name of a service. An unspecified address means that the name exists, even if it has no address at
/// present.
#[derive(Clone, Copy, Debug)]
struct Name<'a> {
    service: ServiceId,
    name: &'a str,
    address: Ipv4Addr,
    /// The name for a reverse lookup of the address.
    pointer: Option<&'a str>,
}

impl Zone {
    fn add(&mut self, name: Name<'_>) {
        let entry = (name.service, name.address);
        let list = self.names.entry(name.name.to_owned()).or_default();
        if !list.contains(&entry) {
            list.push(entry);
        }
        if let Some(pointer) = name.pointer {
            let names = self.pointers.entry(name.address).or_default();
            let entry = (name.service, pointer.to_owned());
            if !names.contains(&entry) {
                names.push(entry);
            }
        }
    }

    fn remove(&mut self, name: Name<'_>) {
        if let Some(list) = self.names.get_mut(name.name) {
            list.retain(|entry| *entry != (name.service, name.address));
            if list.is_empty() {
                self.names.remove(name.name);
            }
        }
        if name.pointer.is_some()
            && let Some(names) = self.pointers.get_mut(&name.address)
        {
            names.retain(|(service, _)| *service != name.service);
            if names.is_empty() {
                self.pointers.remove(&name.address);
            }
        }
    }

    fn is_empty(&self) -> bool {
        self.subnet.is_none() && self.names.is_empty() && self.pointers.is_empty()
    }
}

fn address_on(backend: &Backend, network: NetworkId) -> Option<Ipv4Addr> {
    backend.addresses.iter().find(|(id, _)| *id == network).map(|(_, address)| *address)
}
