//! Addresses, ports and encryption. The first host chooses the network, and the others follow it.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddrV4};

use skep_model::Subnet;
use skep_model::limits::{CLUSTER_PORT_DEFAULT, SEALED_PORT_ABOVE, TUNNEL_PORT_DEFAULT};
use skep_model::protocol::IMAGE_PORT;
use skep_rest::Node;

use super::plan::{Entry, Existing, HostPlan, Request};
use crate::hosts::Facts;

/// The addresses of all nodes, and the ports that they need of each other.
#[derive(Debug)]
pub(super) struct Network {
    pub(super) peers: BTreeSet<Ipv4Addr>,
    pub(super) tcp: BTreeSet<u16>,
    /// For plain traffic, and for encrypted traffic.
    pub(super) udp: [u16; 2],
    pub(super) encrypts: bool,
    /// Whether the swarm exists, and has not encrypted so far.
    pub(super) begins_to_encrypt: bool,
}

impl Network {
    pub(super) fn new(request: &Request<'_>, hosts: &[HostPlan]) -> Self {
        let managers = request.nodes().iter().filter_map(manager_address);
        let tcp = managers.map(|it| it.port()).chain([CLUSTER_PORT_DEFAULT, IMAGE_PORT]).collect();
        let cluster = request.swarm.map(|it| &it.swarm.cluster);
        let tunnel = cluster.and_then(|it| u16::try_from(it.data_path_port).ok()).filter(|port| *port != 0);
        let tunnel = tunnel.unwrap_or(TUNNEL_PORT_DEFAULT);
        let peers = BTreeSet::from_iter(
            request.nodes().iter().flat_map(addresses).chain(hosts.iter().map(|it| it.address)),
        );

        let was_encrypted =
            cluster.is_some_and(|it| it.spec.encryption_config.encrypt_networks == Some(true));
        let encrypts =
            was_encrypted || (peers.iter().copied().any(is_public) && may_begin_to_encrypt(request, hosts));
        let begins_to_encrypt = encrypts && !was_encrypted && cluster.is_some();
        Self {
            peers,
            tcp,
            udp: [tunnel, tunnel.saturating_add(SEALED_PORT_ABOVE)],
            encrypts,
            begins_to_encrypt,
        }
    }

    pub(super) fn conflicts(&self, request: &Request<'_>, hosts: &[HostPlan]) -> Vec<String> {
        let (mut problems, mut taken) = (Vec::new(), BTreeSet::new());
        taken.extend(request.nodes().iter().filter(|node| node.status.state != "down").flat_map(addresses));
        for (plan, host) in hosts.iter().zip(&request.hosts).filter(|(plan, _)| plan.is_new()) {
            let (place, address) = (&host.destination, plan.address);
            if !taken.insert(address) {
                problems.push(format!(
                    "{place}: another node has its address {address}: choose a network with --advertise-addr"
                ));
            }
            if self.encrypts && !host.has("tun") {
                problems.push(format!("{place}: it has no /dev/net/tun, which encrypted networks need"));
            }
        }
        problems
    }

    /// `TCP 2377, 7946 and UDP 4789, 4790`.
    pub(super) fn ports(&self) -> String {
        let tcp = Vec::from_iter(self.tcp.iter().map(u16::to_string)).join(", ");
        format!("TCP {tcp} and UDP {}, {}", self.udp[0], self.udp[1])
    }
}

/// Where public traffic is plain already, the operator may have chosen that. And a closed port would cut nodes off from each other, so
/// all of their paths must be tried first. Otherwise `skep doctor` advises encryption.
fn may_begin_to_encrypt(request: &Request<'_>, hosts: &[HostPlan]) -> bool {
    if request.swarm.is_none() {
        return true;
    }
    let are_all_able = request.unseen().next().is_none() && request.hosts.iter().all(|host| host.has("tun"));
    let was_private = !request.nodes().iter().flat_map(addresses).any(is_public);
    are_all_able && hosts.iter().any(HostPlan::is_new) && (request.nodes().len() == 1 || was_private)
}

fn is_public(address: Ipv4Addr) -> bool {
    Subnet::single(address).is_public()
}

/// The address at which hosts join: that of the leader, or of the host that will create the swarm.
pub(super) fn first_manager(
    swarm: Option<&Existing>,
    first_host: &Facts,
    network: Option<&str>,
) -> Option<Ipv4Addr> {
    match swarm {
        Some(swarm) => leader_address(&swarm.nodes).map(|address| *address.ip()),
        None => new_address(first_host, network, Entry::Creates).ok(),
    }
}

/// The address at which other nodes are to reach a host. By default it is the one from which the host reaches the managers; for the
/// first host, where ssh arrives.
pub(super) fn new_address(host: &Facts, network: Option<&str>, entry: Entry) -> Result<Ipv4Addr, String> {
    let Some(network) = network else {
        let named = |key| host.get(key).parse().ok().filter(|address: &Ipv4Addr| !address.is_loopback());
        let to_managers = if entry == Entry::Joins { named("source") } else { None };
        let found =
            to_managers.or(named("reached")).or_else(|| addresses_in(host, host.get("uplink")).next());
        return found
            .ok_or_else(|| "nodes need IPv4 between them: choose an interface with --advertise-addr".into());
    };
    addresses_in(host, network).next().ok_or_else(|| {
        let all = Vec::from_iter(host.addresses().map(|(link, address)| format!("{address} on {link}")));
        format!("it has no address in the interface or subnet {network}, only {}", all.join(", "))
    })
}

/// The address of a host that is one of so many nodes. This command never changes it, so another `network` is refused.
pub(super) fn kept_address(
    host: &Facts,
    node: &Node,
    network: Option<&str>,
    nodes: usize,
) -> Result<Ipv4Addr, String> {
    let address = addresses(node).next().unwrap_or(Ipv4Addr::LOCALHOST);
    // The managers learn of an address that the provider has changed only when their firewalls let it in.
    if node.status.state != "ready" && host.addresses().all(|(_, present)| present != address) {
        return new_address(host, network, Entry::Joins).or(Ok(address));
    }
    if network.is_none_or(|network| addresses_in(host, network).any(|own| own == address)) {
        return Ok(address);
    }
    let wanted = new_address(host, network, Entry::IsThere)?;
    let remedy = if nodes == 1 {
        format!(
            "run \"sudo skep swarm init --force-new-cluster --advertise-addr {wanted}\" there, which keeps its services"
        )
    } else {
        "remove the node as in docs/several-hosts.md, and add it again".to_owned()
    };
    Err(format!(
        "its node has the address {address}, which --advertise-addr cannot change. To give it {wanted}, {remedy}"
    ))
}

/// The host's addresses in an interface or a subnet.
fn addresses_in(host: &Facts, network: &str) -> impl Iterator<Item = Ipv4Addr> {
    let subnet = network.parse::<Subnet>().ok();
    let inside = host
        .addresses()
        .filter(move |(link, address)| *link == network || subnet.is_some_and(|it| it.contains(*address)));
    inside.map(|(_, address)| address)
}

pub(super) fn leader_address(nodes: &[Node]) -> Option<SocketAddrV4> {
    manager_address(nodes.iter().find(|node| node.manager_status.as_ref().is_some_and(|it| it.leader))?)
}

pub(super) fn manager_address(node: &Node) -> Option<SocketAddrV4> {
    node.manager_status.as_ref()?.addr.parse().ok()
}

/// The port on which the host's manager listens, or will.
pub(super) fn manager_port(nodes: &[Node], host: &Facts) -> u16 {
    let address = nodes.iter().find(|node| node.id == host.node_id()).and_then(manager_address);
    address.map_or(CLUSTER_PORT_DEFAULT, |address| address.port())
}

fn addresses(node: &Node) -> impl Iterator<Item = Ipv4Addr> {
    let all = [manager_address(node).map(|it| *it.ip()), node.status.addr.parse().ok()].into_iter().flatten();
    all.filter(|address| !address.is_loopback() && !address.is_unspecified())
}
