//! The names that containers can look up, network by network.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{RwLock, RwLockReadGuard};
use skep_model::{EndpointTable, NetworkId};
use tokio::sync::watch;

use super::FIRST_TABLE_TIMEOUT;
use super::zones::Zones;
use crate::UnreachableTasks;

/// The container that sends a query.
#[derive(Clone, Debug, Default)]
pub(crate) struct DnsClient {
    /// Its networks; names on other networks are hidden from it.
    pub(crate) networks: Vec<NetworkId>,
    /// Its own addresses on them.
    pub(crate) addresses: Vec<Ipv4Addr>,
    /// Whether its other queries are forwarded to the upstream servers.
    pub(crate) egress: bool,
    /// Whether it has IPv6 addresses.
    pub(crate) ipv6: bool,
    /// Names that only it knows, in small letters, with the names that they stand for.
    pub(crate) links: BTreeMap<String, String>,
    /// The names of its networks, in small letters.
    pub(crate) network_names: Vec<(NetworkId, String)>,
}

/// A container's place on a network, and its names there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NamedAttachment {
    pub(crate) network: NetworkId,
    pub(crate) address: Ipv4Addr,
    pub(crate) address6: Option<Ipv6Addr>,
    pub(crate) names: Vec<String>,
}

/// The addresses of this host's containers by name. Several may share a name.
type LocalZone = BTreeMap<String, BTreeMap<Ipv4Addr, Owner>>;

/// A container that has a name.
#[derive(Clone, Copy, Debug)]
struct Owner {
    address6: Option<Ipv6Addr>,
    /// Whether this is its first name, which reverse lookups give.
    is_first: bool,
}

/// All names that containers of this host may ask for.
#[derive(Debug)]
pub(crate) struct Directory {
    /// From the endpoint table.
    zones: RwLock<Zones>,
    /// Names of this host's containers.
    local: RwLock<BTreeMap<NetworkId, LocalZone>>,
    ready: watch::Sender<bool>,
    turn: AtomicUsize,
    unreachable: watch::Receiver<UnreachableTasks>,
}

impl Directory {
    /// An empty directory; `ready` if no table needs to be waited for.
    pub(crate) fn new(ready: bool) -> Self {
        Self {
            zones: RwLock::default(),
            local: RwLock::default(),
            ready: watch::Sender::new(ready),
            turn: AtomicUsize::new(0),
            unreachable: watch::channel(UnreachableTasks::default()).1,
        }
    }

    /// Makes it leave out the tasks that this node cannot reach. Without managers, they stay in the table.
    pub(crate) fn avoiding(self, unreachable: watch::Receiver<UnreachableTasks>) -> Self {
        Self { unreachable, ..self }
    }

    /// Those of the addresses that can be reached; all if none can.
    fn reachable<T>(&self, mut found: Vec<(Ipv4Addr, T)>) -> Vec<(Ipv4Addr, T)> {
        let avoided = &self.unreachable.borrow().avoided;
        if found.iter().any(|(address, _)| !avoided.contains(address)) {
            found.retain(|(address, _)| !avoided.contains(address));
        }
        found
    }

    /// Waits for the first table, up to a time limit.
    pub(crate) async fn wait(&self) {
        let mut receiver = self.ready.subscribe();
        let _ = tokio::time::timeout(FIRST_TABLE_TIMEOUT, receiver.wait_for(|ready| *ready)).await;
    }

    /// Changes with each table. It is false before the first.
    pub(super) fn tables(&self) -> watch::Receiver<bool> {
        self.ready.subscribe()
    }

    /// A directory with these names from a table.
    pub(super) fn of(zones: Zones) -> Self {
        Self { zones: RwLock::new(zones), ..Self::new(true) }
    }

    /// Takes over the names of a full table, or the changes of a partial one; `undo` is what
    /// [`EndpointTable::merge`] returned for it.
    pub(crate) fn follow(&self, table: &EndpointTable, undo: &EndpointTable) {
        let mut zones = self.zones.write();
        if table.partial {
            zones.remove(undo);
        } else {
            *zones = Zones::default();
        }
        zones.add(table);
        drop(zones);
        self.ready.send_replace(true);
    }

    /// Adds a container's names.
    pub(crate) fn add_container(&self, places: &[NamedAttachment]) {
        let mut local = self.local.write();
        for NamedAttachment { network, address, address6, names } in places {
            let zone = local.entry(*network).or_default();
            // An alias may repeat the first name, which is therefore added last.
            for (index, name) in names.iter().enumerate().rev() {
                let owner = Owner { address6: *address6, is_first: index == 0 };
                zone.entry(name.to_lowercase()).or_default().insert(*address, owner);
            }
        }
    }

    /// Removes a container's names.
    pub(crate) fn remove_container(&self, places: &[NamedAttachment]) {
        let mut local = self.local.write();
        for NamedAttachment { network, address, names, .. } in places {
            let Some(zone) = local.get_mut(network) else { continue };
            for name in names.iter().map(|name| name.to_lowercase()) {
                let owners = zone.get_mut(&name).map(|owners| {
                    owners.remove(address);
                    owners.len()
                });
                if owners == Some(0) {
                    zone.remove(&name);
                }
            }
            if zone.is_empty() {
                local.remove(network);
            }
        }
    }

    /// The addresses for a name, starting with a different one each time; none if the name is not ours.
    pub(crate) fn addresses(&self, asker: &DnsClient, name: &str) -> Option<Vec<Ipv4Addr>> {
        let found = self.reachable(self.found(&self.zones(), asker, name)?);
        Some(found.into_iter().map(|(address, _)| address).collect())
    }

    /// The corresponding IPv6 addresses; an empty list if the container or the network has no IPv6.
    pub(crate) fn addresses6(&self, asker: &DnsClient, name: &str) -> Option<Vec<Ipv6Addr>> {
        let found = self.reachable(self.found(&self.zones(), asker, name)?);
        Some(found.into_iter().filter_map(|(_, address6)| address6).filter(|_| asker.ipv6).collect())
    }

    pub(super) fn zones(&self) -> RwLockReadGuard<'_, Zones> {
        self.zones.read()
    }

    /// The addresses, each with the IPv6 address beside it.
    fn found(
        &self,
        zones: &Zones,
        asker: &DnsClient,
        name: &str,
    ) -> Option<Vec<(Ipv4Addr, Option<Ipv6Addr>)>> {
        let name = name.to_lowercase();
        let qualified = || {
            asker.network_names.iter().find_map(|(network, suffix)| {
                let short = name.strip_suffix(suffix.as_str())?.strip_suffix('.')?;
                self.found_on(zones, asker, &[*network], short)
            })
        };
        self.found_on(zones, asker, &asker.networks, asker.links.get(&name).unwrap_or(&name))
            .or_else(qualified)
    }

    fn found_on(
        &self,
        zones: &Zones,
        asker: &DnsClient,
        networks: &[NetworkId],
        name: &str,
    ) -> Option<Vec<(Ipv4Addr, Option<Ipv6Addr>)>> {
        let of_services = |network: &NetworkId| {
            let addresses = zones.addresses(*network, name)?;
            // A server may listen on its service's name, which it cannot do on a virtual address.
            let own = (addresses.len() <= 1).then(|| self.own_address(asker, *network, name)).flatten();
            let addresses = own.map_or(addresses, |own| vec![own]).into_iter();
            Some(addresses.map(|address| (address, zones.address6(*network, address))).collect())
        };
        let of_containers = || {
            let local = self.local.read();
            let on = |network: &NetworkId| {
                let owners =
                    local.get(network)?.get(name)?.iter().map(|(address, owner)| (*address, owner.address6));
                // On the ingress network, a container reaches only itself.
                let is_open = Some(*network) != zones.ingress;
                let reached: Vec<_> =
                    owners.filter(|(address, _)| is_open || asker.addresses.contains(address)).collect();
                (!reached.is_empty()).then_some((is_open, reached))
            };
            // Of its own addresses, one that others reach comes first.
            networks.iter().filter_map(on).min_by_key(|(is_open, _)| !is_open).map(|(_, reached)| reached)
        };
        let mut found: Vec<_> = networks.iter().find_map(of_services).or_else(of_containers)?;
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        let by = turn.checked_rem(found.len()).unwrap_or(0);
        found.rotate_left(by);
        Some(found)
    }

    /// The asker's address on a network, if it has this alias there.
    fn own_address(&self, asker: &DnsClient, network: NetworkId, name: &str) -> Option<Ipv4Addr> {
        let local = self.local.read();
        let owners = local.get(&network)?.get(name)?;
        asker.addresses.iter().copied().find(|own| owners.get(own).is_some_and(|owner| !owner.is_first))
    }

    /// The name of an IPv6 address; see [`Self::pointer`].
    pub(crate) fn pointer6(&self, asker: &DnsClient, address: Ipv6Addr) -> Option<Option<String>> {
        let origin = {
            let zones = self.zones();
            asker.networks.iter().find_map(|network| Some((*network, zones.origin(*network, address)?)))
        };
        let (network, address) = origin?;
        self.pointer(&DnsClient { networks: vec![network], ..asker.clone() }, address)
    }

    /// The name of an address. The outer value is none if the address is on no network of the container; the
    /// inner one if the address has no name.
    pub(crate) fn pointer(&self, asker: &DnsClient, address: Ipv4Addr) -> Option<Option<String>> {
        let zones = self.zones.read();
        let local = self.local.read();
        let mut ours = false;
        for network in &asker.networks {
            if let Some(name) = zones.name(*network, address) {
                return Some(Some(name.to_owned()));
            }
            ours |= zones.has(*network, address);
            let names = local.get(network).into_iter().flatten();
            let mut first =
                names.filter(|(_, owners)| owners.get(&address).is_some_and(|owner| owner.is_first));
            if let Some((name, _)) = first.next() {
                let suffix = asker.network_names.iter().find(|(id, _)| id == network);
                return Some(Some(
                    suffix.map_or_else(|| name.clone(), |(_, suffix)| format!("{name}.{suffix}")),
                ));
            }
        }
        ours.then_some(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_may_say_its_network() {
        let (directory, front, back) = (Directory::new(true), NetworkId::new(1), NetworkId::new(2));
        let names = ["web", "alias", "web"].map(str::to_owned).to_vec();
        let place = |network, last| NamedAttachment {
            network,
            address: [10, 0, 0, last].into(),
            address6: None,
            names: names.clone(),
        };
        directory.add_container(&[place(front, 1), place(back, 2)]);
        let network_names = vec![(front, "front".into()), (back, "my.back".into())];
        let asker = DnsClient { networks: vec![front, back], network_names, ..DnsClient::default() };
        let last = |name: &str| directory.addresses(&asker, name).map(|found| found[0].octets()[3]);
        assert_eq!([last("web"), last("alias.front"), last("Web.My.Back")], [Some(1), Some(1), Some(2)]);
        assert_eq!([last("web.back"), last("front"), last("db.front")], [None; 3]);
        assert_eq!(directory.pointer(&asker, [10, 0, 0, 2].into()), Some(Some("web.my.back".into())));
    }

    #[test]
    fn unreachable_tasks_are_left_out_unless_there_are_no_others() {
        let (network, addresses) = (NetworkId::new(1), [2, 3].map(|last| Ipv4Addr::new(10, 0, 0, last)));
        let (unreachable, receiver) = watch::channel(UnreachableTasks::default());
        let directory = Directory::new(true).avoiding(receiver);
        directory.add_container(&addresses.map(|address| NamedAttachment {
            network,
            address,
            address6: None,
            names: vec!["web".into()],
        }));
        let asker = DnsClient { networks: vec![network], ..DnsClient::default() };
        unreachable.send_modify(|tasks| tasks.avoided = [addresses[0]].into());
        assert_eq!(directory.addresses(&asker, "web").unwrap(), [addresses[1]]);
        unreachable.send_modify(|tasks| tasks.avoided = addresses.into());
        assert_eq!(directory.addresses(&asker, "web").unwrap().len(), 2);
    }
}
