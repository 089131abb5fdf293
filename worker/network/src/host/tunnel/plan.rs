//! Which links, routes and other entries an endpoint table needs to reach tasks on other nodes. Does no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use skep_model::limits::{SEALED_PORT_ABOVE, TUNNEL_PORT_DEFAULT};
use skep_model::{
    Backend, EndpointNetwork, EndpointService, EndpointTable, NetworkId, NodeId, Peer, Subnet, TunnelKey,
};

use super::{Device, Entry, Kind, Number, OuterAddress, TunnelEnd};
use crate::family::Family;
use crate::host::address_pairs::AddressPairs;
use crate::host::owners::Owners;
use crate::seal::{SealPeer, SealPlan};

/// Bytes that VXLAN and WireGuard add to a packet: headers of IP (20) and UDP (8), and 22 of VXLAN and
/// Ethernet or 32 of WireGuard.
const VXLAN_HEADER_BYTES: u32 = 50;
const WIREGUARD_HEADER_BYTES: u32 = 60;
/// The smallest MTU that IPv6 allows (RFC 8200). A path with a smaller one cannot carry IPv6.
const IPV6_MTU_MIN: u32 = 1280;

/// How this node reaches tasks on other nodes, according to an endpoint table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TunnelPlan {
    /// This node; none if it has no tunnel.
    own: Option<Own>,
    nodes: BTreeMap<NodeId, Number>,
    /// The other nodes and their outer addresses.
    pub(crate) peers: BTreeMap<Number, Ipv4Addr>,
    /// Their keys, as far as managers know them.
    keys: BTreeMap<Number, TunnelKey>,
    /// The networks that this node knows, and the link that each uses.
    networks: BTreeMap<NetworkId, Kind>,
    /// The subnets of encrypted networks.
    pub(crate) sealed: BTreeSet<Subnet>,
    /// The links that could not be created. Nothing can be reached through them.
    lost: BTreeSet<Kind>,
    /// Path MTUs in bytes of the nodes that packets of the unencrypted link's full size do not reach.
    small: BTreeMap<Number, u32>,
    /// The other nodes whose containers have no IPv6.
    without_ipv6: BTreeSet<Number>,
    /// Pairs of IPv4 and IPv6 addresses that belong together.
    address_pairs: AddressPairs,
    /// The addresses of tasks on other nodes, on networks that this node knows.
    routes: BTreeMap<Ipv4Addr, Route>,
}

/// The node that an address leads to, and the link to use.
pub(crate) type Route = (Number, Kind);

/// This node among the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Own {
    node: NodeId,
    number: Number,
    outer: OuterAddress,
    /// Its key, as the managers know it.
    key: Option<TunnelKey>,
    /// MTU of the unencrypted link, in bytes.
    mtu: u32,
}

impl TunnelPlan {
    /// Reads a table. Nodes with invalid values are left out. `mtu` is that of the links.
    pub(crate) fn new(table: &EndpointTable, mtu: u32) -> Self {
        let kind =
            |network: &EndpointNetwork| if network.encrypted { Kind::Encrypted } else { Kind::Unencrypted };
        let sealed = table.networks.iter().filter(|network| network.encrypted);
        let mut tunnel_plan = Self {
            networks: table.networks.iter().map(|network| (network.id, kind(network))).collect(),
            sealed: sealed.map(|network| network.subnet).collect(),
            address_pairs: AddressPairs::new(table),
            ..Self::default()
        };
        let Some(own) = table.own else { return tunnel_plan };
        let Some(number) = usable(&own) else {
            tracing::error!(?own, "the endpoint table has no valid entry for this node");
            return tunnel_plan;
        };
        let port = if table.tunnel_port == 0 { TUNNEL_PORT_DEFAULT } else { table.tunnel_port };
        let outer = OuterAddress { address: own.address, port };
        tunnel_plan.own = Some(Own { node: own.node, number, outer, key: own.key, mtu });
        for peer in &table.peers {
            match usable(peer) {
                Some(other) if other != number && peer.node != own.node => {
                    tunnel_plan.nodes.insert(peer.node, other);
                    tunnel_plan.peers.insert(other, peer.address);
                    tunnel_plan.keys.extend(peer.key.map(|key| (other, key)));
                    tunnel_plan.without_ipv6.extend((!peer.ipv6).then_some(other));
                }
                _ => tracing::warn!(?peer, "the endpoint table has an invalid entry for a node"),
            }
        }
        tunnel_plan.routes = tunnel_plan.routes_of(table.services.iter());
        tunnel_plan
    }

    /// This node's end of a link; none if it is not needed or could not be created.
    pub(crate) fn device(&self, kind: Kind) -> Option<Device> {
        let Own { number, outer, mtu, .. } = self.own.filter(|_| !self.lost.contains(&kind))?;
        match kind {
            Kind::Unencrypted => Some(Device { kind, number, outer: Some(outer), mtu }),
            Kind::Encrypted if self.sealed.is_empty() => None,
            Kind::Encrypted => {
                let mtu = (mtu + VXLAN_HEADER_BYTES).saturating_sub(WIREGUARD_HEADER_BYTES);
                Some(Device { kind, number, outer: None, mtu })
            }
        }
    }

    /// This node's end of the tunnel.
    pub(crate) fn end(&self) -> Option<TunnelEnd> {
        self.own.map(|own| TunnelEnd { number: own.number, outer: own.outer })
    }

    /// The nodes to exchange encrypted packets with, and their keys; none if this is not needed or not
    /// possible.
    pub(crate) fn seal(&self) -> Option<SealPlan> {
        self.device(Kind::Encrypted)?;
        let Own { number, outer, key, .. } = self.own?;
        let port = outer.port.checked_add(SEALED_PORT_ABOVE).unwrap_or(outer.port - SEALED_PORT_ABOVE);
        let peer = |(number, address): (&Number, &Ipv4Addr)| {
            Some((*number, SealPeer { address: *address, key: *self.keys.get(number)? }))
        };
        let peers = self.peers.iter().filter_map(peer).collect();
        Some(SealPlan { number, outer: OuterAddress { port, ..outer }, known_key: key, peers })
    }

    /// The other nodes that cannot be reached on encrypted networks, because managers do not know their keys.
    pub(crate) fn keyless(&self) -> impl Iterator<Item = (Number, Ipv4Addr)> {
        let wanted = !self.sealed.is_empty();
        let peers = self.peers.iter().filter(move |(number, _)| wanted && !self.keys.contains_key(number));
        peers.map(|(number, address)| (*number, *address))
    }

    /// Marks a link as unavailable, so that no route uses it.
    pub(crate) fn lose(&mut self, kind: Kind) {
        self.lost.insert(kind);
    }

    /// The links that could not be created.
    pub(crate) fn lost(&self) -> &BTreeSet<Kind> {
        &self.lost
    }

    /// Whether a link could not be created.
    pub(crate) fn is_lost(&self, kind: Kind) -> bool {
        self.lost.contains(&kind)
    }

    /// Sets the measured path MTUs, for the nodes that packets of the unencrypted link's full size do not
    /// reach.
    pub(crate) fn with_small(self, small: BTreeMap<Number, u32>) -> Self {
        Self { small, ..self }
    }

    /// The MTU of the path to a node through this link; 0 if the link's full MTU works.
    fn route_mtu(&self, family: Family, number: Number, kind: Kind) -> u32 {
        let unencrypted = self.small.get(&number).copied().unwrap_or(0);
        let mtu = match kind {
            _ if unencrypted == 0 => 0,
            Kind::Unencrypted => unencrypted,
            // Both links use the same path between the hosts.
            Kind::Encrypted => (unencrypted + VXLAN_HEADER_BYTES).saturating_sub(WIREGUARD_HEADER_BYTES),
        };
        if family == Family::V6 && mtu != 0 { mtu.max(IPV6_MTU_MIN) } else { mtu }
    }

    /// The other nodes, with their numbers and outer addresses.
    pub(crate) fn others(&self) -> BTreeMap<NodeId, (Number, Ipv4Addr)> {
        let address = |number: &Number| self.peers.get(number).copied();
        self.nodes.iter().filter_map(|(node, number)| Some((*node, (*number, address(number)?)))).collect()
    }

    /// The node that the backend is on, if it is not this one.
    fn remote(&self, backend: &Backend) -> Option<Number> {
        self.nodes.get(&backend.node).copied()
    }

    /// Whether packets for a network can be sent to a node through this link. The sealed link needs the
    /// node's key.
    fn leads(&self, number: Number, kind: Kind) -> bool {
        !self.lost.contains(&kind) && (kind == Kind::Unencrypted || self.keys.contains_key(&number))
    }

    /// Whether connections can reach the backend on this network. Without a tunnel, all backends count as
    /// local.
    pub(crate) fn reaches(&self, backend: &Backend, network: NetworkId) -> bool {
        let kind = self.networks.get(&network).copied().unwrap_or(Kind::Unencrypted);
        self.is_here(backend) || self.remote(backend).is_some_and(|number| self.leads(number, kind))
    }

    /// Whether the backend is on this node.
    pub(crate) fn is_here(&self, backend: &Backend) -> bool {
        self.own.is_none_or(|own| own.node == backend.node)
    }

    /// Updates the routes to these addresses after a change of services in the table. Returns the former
    /// routes.
    pub(crate) fn follow(
        &mut self,
        table: &EndpointTable,
        owners: &Owners,
        addresses: &BTreeSet<Ipv4Addr>,
    ) -> Vec<(Ipv4Addr, Option<Route>)> {
        let one = |address: &Ipv4Addr| {
            let services = owners.of(*address).iter().filter_map(|id| table.service(*id));
            (*address, self.routes_of(services).remove(address))
        };
        let routes: Vec<_> = addresses.iter().map(one).collect();
        self.lead(routes)
    }

    /// Sets each address's route, or removes it if none is given. Returns the former routes.
    pub(crate) fn lead(&mut self, routes: Vec<(Ipv4Addr, Option<Route>)>) -> Vec<(Ipv4Addr, Option<Route>)> {
        let change = |(address, route)| {
            let before = match route {
                Some(route) => self.routes.insert(address, route),
                None => self.routes.remove(&address),
            };
            (address, before)
        };
        routes.into_iter().map(change).collect()
    }

    /// The kernel entries that a link needs for these addresses.
    pub(crate) fn entries_of(
        &self,
        kind: Kind,
        local: &BTreeSet<Ipv4Addr>,
        addresses: &BTreeSet<Ipv4Addr>,
    ) -> BTreeSet<Entry> {
        let routes = addresses.iter().filter_map(|address| Some((address, self.routes.get(address)?)));
        routes.flat_map(|(address, route)| self.entries_to(kind, local, *address, *route)).collect()
    }

    /// The routes to a task: to its IPv4 address, and to its IPv6 address if it has one.
    fn entries_to(
        &self,
        kind: Kind,
        local: &BTreeSet<Ipv4Addr>,
        address: Ipv4Addr,
        (number, by): Route,
    ) -> impl Iterator<Item = Entry> + use<'_> {
        let wanted = by == kind && self.leads(number, kind) && !local.contains(&address);
        let both = wanted.then(|| self.address_pairs.both(address)).into_iter().flatten();
        let ipv6 = !self.without_ipv6.contains(&number);
        both.filter(move |address| ipv6 || address.is_ipv4()).map(move |address| {
            Entry::Route(address, number, self.route_mtu(Family::of(address), number, kind))
        })
    }

    /// Whether a task with this address has IPv6 if its network has: true unless its node has no IPv6.
    pub(crate) fn takes_ipv6(&self, address: Ipv4Addr) -> bool {
        self.routes.get(&address).is_none_or(|(number, _)| !self.without_ipv6.contains(number))
    }

    /// These addresses, and the IPv6 addresses that belong to them.
    pub(crate) fn with_pairs(&self, addresses: &BTreeSet<Ipv4Addr>) -> BTreeSet<IpAddr> {
        addresses.iter().flat_map(|address| self.address_pairs.both(*address)).collect()
    }

    /// The address families that need routes.
    pub(crate) fn families(&self) -> &'static [Family] {
        if self.address_pairs.are_none() { &[Family::V4] } else { &Family::ALL }
    }

    /// Whether the address belongs to a task on another node.
    pub(crate) fn leads_to(&self, address: Ipv4Addr) -> bool {
        self.routes.contains_key(&address)
    }

    /// All kernel entries that a link needs. `local` are the addresses of this node's containers, for which
    /// no routes are added.
    pub(crate) fn entries(&self, kind: Kind, local: &BTreeSet<Ipv4Addr>) -> BTreeSet<Entry> {
        let mut entries = BTreeSet::new();
        if self.device(kind).is_none() {
            return entries;
        }
        for (number, address) in self.peers.iter().filter(|(number, _)| self.leads(**number, kind)) {
            let number = *number;
            if kind == Kind::Unencrypted {
                entries.insert(Entry::Forward(number, *address));
                // Probes need their own route. Without it, the kernel's source check would drop the answers
                // as forged.
                entries.insert(Entry::Route(number.hop().into(), number, 0));
            }
            for &family in self.families() {
                let mtu = self.route_mtu(family, number, kind);
                let to_node = [Entry::Back(family, number, mtu), Entry::Rule(family, number)];
                entries.extend(to_node.into_iter().chain([Entry::Neighbour(family, number)]));
            }
        }
        entries.extend(self.families().iter().map(|family| Entry::Gate(*family)));
        let routes = self.routes.iter();
        entries.extend(routes.flat_map(|(address, route)| self.entries_to(kind, local, *address, *route)));
        entries
    }

    fn routes_of<'a>(
        &self,
        services: impl Iterator<Item = &'a EndpointService>,
    ) -> BTreeMap<Ipv4Addr, Route> {
        let mut backends: Vec<_> = services.flat_map(|service| &service.backends).collect();
        // While an address moves, two backends have it. The one that receives connections gets the route.
        backends.sort_by_key(|backend| backend.ready);
        let mut routes = BTreeMap::new();
        for backend in backends {
            for (network, address) in backend.addresses.iter() {
                let Some(kind) = self.networks.get(network) else { continue };
                match self.remote(backend) {
                    Some(number) => {
                        routes.insert(*address, (number, *kind));
                    }
                    None if backend.ready => {
                        routes.remove(address);
                    }
                    None => {}
                }
            }
        }
        routes
    }
}

/// The number of a node with a valid number and address.
fn usable(peer: &Peer) -> Option<Number> {
    let address = peer.address;
    let one_host = !address.is_unspecified() && !address.is_multicast() && !address.is_broadcast();
    Number::new(peer.number).filter(|_| one_host)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::{Cell, on, service, table};

    fn peer(number: u16) -> Peer {
        let address = Ipv4Addr::new(192, 0, 2, number.to_be_bytes()[1]);
        Peer { node: NodeId::new(number.into()), number, address, key: Some(TunnelKey([1; 32])), ipv6: true }
    }

    fn cell(node: u128, addresses: Vec<crate::Address>) -> Cell {
        Cell { node: NodeId::new(node), ..Cell::new("cell", addresses) }
    }

    fn seen_by_one(peers: Vec<Peer>, backends: &[&Cell]) -> EndpointTable {
        EndpointTable { own: Some(peer(1)), peers, ..table(1, vec![service("web", 100, backends)]) }
    }

    #[test]
    fn routes_lead_to_tasks_on_nodes_and_networks_that_are_known() {
        let mut strange = on(1, 7);
        strange.network = NetworkId::new(9);
        let cells = [
            cell(1, vec![on(1, 5)]),
            cell(2, vec![on(1, 6), strange, on(2, 6)]),
            cell(3, vec![on(1, 8)]),
            cell(4, vec![on(1, 9)]),
        ];
        let wanted = seen_by_one(vec![peer(2), peer(3)], &cells.each_ref());
        let [two, three] = [2, 3].map(|number| Number::new(number).unwrap());
        let tunnel_plan = TunnelPlan::new(&wanted, 1450).with_small([(three, 1230)].into());
        let reaches: Vec<_> = wanted.services[0]
            .backends
            .iter()
            .map(|one| tunnel_plan.reaches(one, NetworkId::new(1)))
            .collect();
        assert_eq!(reaches, [true, true, true, false]);
        let local = BTreeSet::from([on(1, 8).address]);
        let entries = tunnel_plan.entries(Kind::Unencrypted, &local);
        let routes: Vec<_> =
            entries.iter().filter(|entry| matches!(entry, Entry::Route(..))).copied().collect();
        let route = |address: Ipv4Addr, number, mtu| Entry::Route(address.into(), number, mtu);
        let to_tasks = [route(on(1, 6).address, two, 0), route(on(2, 6).address, two, 0)];
        let to_nodes = [route(three.hop(), three, 0), route(two.hop(), two, 0)];
        assert_eq!(routes, [to_tasks, to_nodes].concat());
        assert_eq!(entries.len(), 2 * 5 + 1 + 2);
        let back = |number, mtu| Entry::Back(Family::V4, number, mtu);
        assert!(entries.contains(&back(two, 0)) && entries.contains(&back(three, 1230)));
        let tunnel_plan = tunnel_plan.with_small([(two, 1230)].into());
        let entries = tunnel_plan.entries(Kind::Unencrypted, &local);
        assert!(entries.contains(&route(on(1, 6).address, two, 1230)));
        let sealed = |number| tunnel_plan.route_mtu(Family::V4, number, Kind::Encrypted);
        assert_eq!((sealed(two), sealed(three)), (1220, 0));
    }

    #[test]
    fn on_networks_with_ipv6_the_addresses_beside_are_led_to_as_well() {
        let cells = [cell(2, vec![on(1, 6), on(2, 6)])];
        let mut wanted = seen_by_one(vec![peer(2)], &cells.each_ref());
        wanted.networks[0].subnet6 = "fd00:1::/64".parse().ok();
        let two = Number::new(2).unwrap();
        let tunnel_plan = TunnelPlan::new(&wanted, 1450).with_small([(two, 1230)].into());
        let entries = tunnel_plan.entries(Kind::Unencrypted, &BTreeSet::new());
        let six: IpAddr = "fd00:1::6".parse().unwrap();
        let of_ipv6: Vec<_> = [
            Entry::Neighbour(Family::V6, two),
            Entry::Back(Family::V6, two, IPV6_MTU_MIN),
            Entry::Rule(Family::V6, two),
            Entry::Gate(Family::V6),
            Entry::Route(six, two, IPV6_MTU_MIN),
        ]
        .into();
        assert!(of_ipv6.iter().all(|entry| entries.contains(entry)));
        wanted.networks[0].subnet6 = None;
        let without = TunnelPlan::new(&wanted, 1450).with_small([(two, 1230)].into());
        let without = without.entries(Kind::Unencrypted, &BTreeSet::new());
        assert_eq!(entries.difference(&without).copied().collect::<Vec<_>>(), of_ipv6);
        // A node without IPv6 gets no IPv6 routes.
        wanted.networks[0].subnet6 = "fd00:1::/64".parse().ok();
        wanted.peers[0].ipv6 = false;
        let partly = TunnelPlan::new(&wanted, 1450);
        assert!(
            !partly
                .entries(Kind::Unencrypted, &BTreeSet::new())
                .iter()
                .any(|it| it.destination() == Some(six))
        );
        assert_eq!([&tunnel_plan, &partly].map(|it| it.takes_ipv6(on(1, 6).address)), [true, false]);
        let addresses = [on(1, 6).address, on(2, 6).address].into();
        assert_eq!(tunnel_plan.with_pairs(&addresses).len(), 3);
        let some = tunnel_plan.entries_of(Kind::Unencrypted, &BTreeSet::new(), &addresses);
        assert!(some.len() == 3 && some.is_subset(&entries));
    }

    #[test]
    fn an_address_that_moves_is_where_it_gets_connections() {
        for (here, there) in [(1, 2), (2, 1), (2, 3), (3, 2)] {
            let cells = [cell(here, vec![on(1, 5)]), cell(there, vec![on(1, 5)])];
            let mut wanted = seen_by_one(vec![peer(2), peer(3)], &cells.each_ref());
            wanted.services[0].backends[0].ready = false;
            let tunnel_plan = TunnelPlan::new(&wanted, 1450);
            let number = Number::new(there as u16).filter(|number| number.value() > 1);
            assert_eq!(
                tunnel_plan.routes.get(&on(1, 5).address).copied(),
                number.map(|it| (it, Kind::Unencrypted))
            );
        }
    }

    #[test]
    fn what_makes_no_sense_is_left_out() {
        let mut odd = vec![peer(1), peer(0), peer(u16::MAX), peer(2), peer(3)];
        odd[3].address = Ipv4Addr::UNSPECIFIED;
        let tunnel_plan = TunnelPlan::new(&seen_by_one(odd, &[]), 1450);
        assert!(tunnel_plan.peers.keys().eq([&Number::new(3).unwrap()]));
        assert_eq!(tunnel_plan.end().unwrap().outer.port, TUNNEL_PORT_DEFAULT);
        let mut nobody = seen_by_one(vec![peer(2)], &[]);
        for own in [Some(peer(0)), None] {
            nobody.own = own;
            let tunnel_plan = TunnelPlan::new(&nobody, 1450);
            assert!(Kind::ALL.iter().all(|kind| tunnel_plan.entries(*kind, &BTreeSet::new()).is_empty()));
            assert!(tunnel_plan.end().is_none() && tunnel_plan.peers.is_empty());
        }
    }

    #[test]
    fn an_encrypted_network_is_reached_by_the_sealed_link_or_not_at_all() {
        let cells = [cell(2, vec![on(1, 6), on(2, 6)]), cell(3, vec![on(1, 8), on(2, 8)])];
        let mut wanted = seen_by_one(vec![peer(2), peer(3)], &cells.each_ref());
        wanted.networks[0].encrypted = true;
        wanted.peers[1].key = None;
        let mut tunnel_plan = TunnelPlan::new(&wanted, 1450);
        let routes = |tunnel_plan: &TunnelPlan, kind| -> Vec<IpAddr> {
            let entries = tunnel_plan.entries(kind, &BTreeSet::new()).into_iter();
            entries.filter_map(|entry| entry.destination()).collect()
        };
        let [first, second, third] = [on(1, 6), on(2, 6), on(2, 8)].map(|entry| IpAddr::from(entry.address));
        assert_eq!(routes(&tunnel_plan, Kind::Encrypted), [first], "there is no key of node 3");
        assert_eq!(routes(&tunnel_plan, Kind::Unencrypted), [second, third]);
        let backends = &wanted.services[0].backends;
        let reaches = |tunnel_plan: &TunnelPlan| -> Vec<_> {
            let ways = backends.iter().flat_map(|one| [1, 2].map(|network| (one, NetworkId::new(network))));
            ways.map(|(one, network)| tunnel_plan.reaches(one, network)).collect()
        };
        assert_eq!(reaches(&tunnel_plan), [true, true, false, true]);
        assert_eq!(tunnel_plan.keyless().map(|(number, _)| number.value()).collect::<Vec<_>>(), [3]);
        let sealed = tunnel_plan.device(Kind::Encrypted).unwrap();
        assert_eq!((sealed.mtu, tunnel_plan.seal().unwrap().outer.port), (1440, 4790));
        tunnel_plan.lose(Kind::Encrypted);
        assert_eq!(reaches(&tunnel_plan), [false, true, false, true]);
        assert!(
            tunnel_plan.entries(Kind::Encrypted, &BTreeSet::new()).is_empty() && tunnel_plan.seal().is_none()
        );
        assert_eq!(routes(&tunnel_plan, Kind::Unencrypted), [second, third]);
    }
}
