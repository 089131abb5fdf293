//! The paths between hosts that a plan needs, and what `skep try-paths` has found of them. No I/O.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;

use skep_model::Protocol;
use skep_model::protocol::IMAGE_PORT;
use skep_rest::Node;

use super::network::{manager_address, manager_port};
use super::plan::{Plan, Role};
use crate::hosts::{Facts, Lines};

/// Hosts are named by their positions in the plan.
#[derive(Debug)]
pub(super) struct Path {
    from: usize,
    /// None for a manager whose host was not reached.
    to: Option<usize>,
    name: String,
    protocol: Protocol,
    address: SocketAddrV4,
}

impl Path {
    fn argument(&self) -> String {
        format!("{}/{}", self.protocol, self.address)
    }
}

/// The paths that the swarm does not use yet. UDP can be tried only to a host whose daemon does not have the port; `skep doctor`
/// tries the rest in the end.
pub(super) fn needed(plan: &Plan, hosts: &[&Facts], nodes: &[Node]) -> Vec<Path> {
    let all = || plan.hosts.iter().zip(hosts).enumerate();
    let udp = &plan.network.udp[..if plan.network.encrypts { 2 } else { 1 }];
    let mut paths = Vec::new();
    for (from, (sender, _)) in all() {
        for (to, (receiver, host)) in all().filter(|(to, _)| *to != from) {
            let is_new = sender.is_new() || receiver.is_new();
            let mut add = |protocol, port| {
                let address = SocketAddrV4::new(receiver.address, port);
                paths.push(Path { from, to: Some(to), name: host.name().to_owned(), protocol, address });
            };
            if receiver.role == Role::Promoted || (is_new && receiver.is_manager()) {
                add(Protocol::Tcp, manager_port(nodes, host));
            }
            if is_new {
                add(Protocol::Tcp, IMAGE_PORT);
            }
            if receiver.is_new() {
                udp.iter().for_each(|port| add(Protocol::Udp, *port));
            } else if plan.network.begins_to_encrypt {
                add(Protocol::Udp, plan.network.udp[1]);
            }
        }
        for node in nodes.iter().filter(|node| hosts.iter().all(|host| host.node_id() != node.id)) {
            if let Some(address) = manager_address(node)
                && sender.is_new()
                && node.status.state == "ready"
            {
                paths.push(Path {
                    from,
                    to: None,
                    name: node.description.hostname.clone(),
                    protocol: Protocol::Tcp,
                    address,
                });
            }
        }
    }
    paths
}

/// The arguments of `skep try-paths` on one host.
pub(super) fn arguments(paths: &[Path], host: usize) -> Vec<String> {
    let answered = paths.iter().filter(|path| path.to == Some(host) && path.protocol == Protocol::Udp);
    let tried = paths.iter().filter(|path| path.from == host);
    answered.map(|path| format!("echo/{}", path.address.port())).chain(tried.map(Path::argument)).collect()
}

/// `printed` has the output of each host.
pub(super) fn is_blocked(path: &Path, printed: &[String]) -> bool {
    let has_arrived =
        |to: usize| Lines(&printed[to]).all("answered").any(|port| port.parse() == Ok(path.address.port()));
    Lines(&printed[path.from]).all("blocked").any(|blocked| blocked == path.argument())
        && !path.to.is_some_and(has_arrived)
}

/// A line for each pair of hosts.
pub(super) fn describe(blocked: &[Path], hosts: &[&Facts]) -> Vec<String> {
    let mut pairs = BTreeMap::<_, Vec<String>>::new();
    for path in blocked {
        let pair = (hosts[path.from].name(), &path.name, path.address.ip());
        pairs.entry(pair).or_default().push(format!("{}/{}", path.address.port(), path.protocol));
    }
    pairs
        .iter()
        .map(|((from, to, address), ports)| {
            format!("{from} cannot reach {to} at {address}: {}", ports.join(", "))
        })
        .collect()
}
