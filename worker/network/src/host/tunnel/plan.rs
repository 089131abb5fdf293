//! Which links, routes and other entries an endpoint table needs to reach tasks on other nodes. Does no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use skep_model::limits::{SEALED_PORT_ABOVE, TUNNEL_PORT_DEFAULT};
use skep_model::{
    Backend, EndpointNetwork, EndpointService, EndpointTable, NetworkId, NodeId, Peer, Subnet, TunnelKey,
};

use super::{Device, Kind, Number, OuterAddress, TunnelEnd, TunnelEntry};
use crate::host::address_pairs::AddressPairs;
use crate::host::owners::Owners;
use crate::kernel::family::Family;
use crate::wireguard::{INNER_PORT, SealPeer, SealPlan};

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
    own: Option<OwnNode>,
    nodes: BTreeMap<NodeId, Number>,
    /// The other nodes and their outer addresses.
    pub(crate) peers: BTreeMap<Number, Ipv4Addr>,
    /// Their keys, as far as managers know them.
    keys: BTreeMap<Number, TunnelKey>,
    /// Whether encrypted networks use the kernel's WireGuard.
    pub(crate) in_kernel: bool,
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
struct OwnNode {
    node: NodeId,
    number: Number,
    outer: OuterAddress,
    /// The address that the tunnel's sockets use: the outer one, unless a router translates it.
    local: Ipv4Addr,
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
        tunnel_plan.own =
            Some(OwnNode { node: own.node, number, outer, local: own.address, key: own.key, mtu });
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

    /// Leaves the source address to the kernel if the host does not have the one that other nodes know (1:1 NAT).
    pub(crate) fn on_host(mut self, has: impl Fn(Ipv4Addr) -> bool) -> Self {
        self.own.iter_mut().filter(|own| !has(own.local)).for_each(|own| own.local = Ipv4Addr::UNSPECIFIED);
        self
    }

    /// This node's end of a link; none if it is not needed or could not be created.
    pub(crate) fn device(&self, kind: Kind) -> Option<Device> {
        let OwnNode { number, outer, local, mtu, .. } = self.own.filter(|_| !self.lost.contains(&kind))?;
        let outer = OuterAddress { address: local, ..outer };
        match kind {
            Kind::Unencrypted => Some(Device { kind, number, outer: Some(outer), mtu }),
            Kind::Encrypted if self.sealed.is_empty() => None,
            Kind::Encrypted => {
                let inner = OuterAddress { address: number.hop(), port: INNER_PORT };
                Some(Device { kind, number, outer: self.in_kernel.then_some(inner), mtu: sealed_mtu(mtu) })
            }
        }
    }

    /// Whether this node knows only encrypted networks.
    pub(crate) fn is_all_encrypted(&self) -> bool {
        !self.sealed.is_empty() && self.networks.values().all(|kind| *kind == Kind::Encrypted)
    }

    /// This node's end of the tunnel.
    pub(crate) fn end(&self) -> Option<TunnelEnd> {
        self.own.map(|own| TunnelEnd { number: own.number, outer: own.outer })
    }

    /// The nodes to exchange encrypted packets with, and their keys; none if this is not needed or not
    /// possible.
    pub(crate) fn seal(&self) -> Option<SealPlan> {
        let mtu = self.device(Kind::Encrypted)?.mtu + VXLAN_HEADER_BYTES;
        let OwnNode { number, outer, local, key, .. } = self.own?;
        let port = outer.port.checked_add(SEALED_PORT_ABOVE).unwrap_or(outer.port - SEALED_PORT_ABOVE);
        let peer = |(number, address): (&Number, &Ipv4Addr)| {
            Some((*number, SealPeer { address: *address, key: *self.keys.get(number)? }))
        };
        let peers = self.peers.iter().filter_map(peer).collect();

        let outer = OuterAddress { address: local, port };
        Some(SealPlan { number, outer, known_key: key, mtu, peers })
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
            Kind::Encrypted => sealed_mtu(unencrypted),
        };
        if family == Family::V6 && mtu != 0 { mtu.max(IPV6_MTU_MIN) } else { mtu }
    }

    /// The other nodes, with their numbers and outer addresses.
    pub(crate) fn others(&self) -> BTreeMap<NodeId, (Number, Ipv4Addr)> {
        let address = |number: &Number| self.peers.get(number).copied();
        self.nodes.iter().filter_map(|(node, number)| Some((*node, (*number, address(number)?)))).collect()
    }

    /// The nodes with tasks that are reached through this link.
    pub(crate) fn behind(&self, kind: Kind) -> BTreeSet<Number> {
        self.routes.values().filter(|(_, by)| *by == kind).map(|(number, _)| *number).collect()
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
    ) -> BTreeSet<TunnelEntry> {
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
    ) -> impl Iterator<Item = TunnelEntry> + use<'_> {
        let wanted = by == kind && self.leads(number, kind) && !local.contains(&address);
        let both = wanted.then(|| self.address_pairs.both(address)).into_iter().flatten();
        let ipv6 = !self.without_ipv6.contains(&number);
        both.filter(move |address| ipv6 || address.is_ipv4()).map(move |address| {
            TunnelEntry::Route(address, number, self.route_mtu(Family::of(address), number, kind))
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
    pub(crate) fn entries(&self, kind: Kind, local: &BTreeSet<Ipv4Addr>) -> BTreeSet<TunnelEntry> {
        let mut entries = BTreeSet::new();
        if self.device(kind).is_none() {
            return entries;
        }
        for (number, address) in self.peers.iter().filter(|(number, _)| self.leads(**number, kind)) {
            let number = *number;
            if kind == Kind::Unencrypted {
                entries.insert(TunnelEntry::Forward(number, *address));
                // Probes need their own route. Without it, the kernel's source check would drop the answers
                // as forged.
                entries.insert(TunnelEntry::Route(number.hop().into(), number, 0));
            } else if self.in_kernel {
                entries.insert(TunnelEntry::Forward(number, number.hop()));
            }
            for &family in self.families() {
                let mtu = self.route_mtu(family, number, kind);
                let to_node = [TunnelEntry::Back(family, number, mtu), TunnelEntry::Rule(family, number)];
                entries.extend(to_node.into_iter().chain([TunnelEntry::Neighbour(family, number)]));
            }
        }
        entries.extend(self.families().iter().map(|family| TunnelEntry::Gate(*family)));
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

/// The MTU for encrypted networks on a path that has this MTU for unencrypted ones.
fn sealed_mtu(unencrypted: u32) -> u32 {
    unencrypted.saturating_sub(WIREGUARD_HEADER_BYTES)
}

/// The number of a node with a valid number and address.
fn usable(peer: &Peer) -> Option<Number> {
    let address = peer.address;
    let one_host = !address.is_unspecified() && !address.is_multicast() && !address.is_broadcast();
    Number::new(peer.number).filter(|_| one_host)
}

#[cfg(test)]
#[path = "plan_test.rs"]
mod tests;
