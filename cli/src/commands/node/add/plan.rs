//! What happens on each host.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddrV4};

use skep_model::Subnet;
use skep_model::limits::{CLUSTER_PORT_DEFAULT, SEALED_PORT_ABOVE, TUNNEL_PORT_DEFAULT};
use skep_model::protocol::IMAGE_PORT;
use skep_rest::{Node, Swarm};

use super::checks;
use crate::commands::hosts::{Binaries, Binary, Facts};

/// The ports of routes.
const WEB_PORTS: [u16; 2] = [80, 443];

/// Everything that a plan depends on.
#[derive(Debug)]
pub(super) struct Request<'a> {
    /// Those that the user has named, then other nodes of the swarm. The first creates the swarm if there is none.
    pub(super) hosts: Vec<&'a Facts>,
    pub(super) named: usize,
    pub(super) swarm: Option<&'a Existing>,
    pub(super) context: Option<&'a str>,
    /// The address through which the user reaches the swarm.
    pub(super) entrance: &'a str,
    pub(super) binaries: &'a Binaries,
    pub(super) managers: Option<usize>,
    /// An interface or a subnet.
    pub(super) network: Option<&'a str>,
}

#[derive(Debug, Default)]
pub(super) struct Existing {
    pub(super) swarm: Swarm,
    pub(super) nodes: Vec<Node>,
}

#[derive(Debug)]
pub(super) struct Plan {
    /// In the order of the request.
    pub(super) hosts: Vec<HostPlan>,
    pub(super) encrypts: bool,
    /// The addresses of all nodes, and the ports that they need of each other.
    pub(super) peers: BTreeSet<Ipv4Addr>,
    pub(super) tcp: BTreeSet<u16>,
    pub(super) udp: [u16; 2],
}

#[derive(Debug)]
pub(super) struct HostPlan {
    pub(super) address: Ipv4Addr,
    pub(super) upload: Option<Binary>,
    pub(super) starts: bool,
    /// Whether the user becomes a member of the group skep.
    pub(super) admits_user: bool,
    /// The ports of routes that its firewall is to open.
    pub(super) web_ports: Vec<u16>,
    pub(super) entry: Entry,
    pub(super) is_promoted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    Creates,
    Joins,
    /// It was named, and is a node already.
    IsThere,
    /// It is a node that was not named.
    LooksOn,
}

impl Request<'_> {
    pub(super) fn nodes(&self) -> &[Node] {
        self.swarm.map_or(&[], |swarm| &swarm.nodes)
    }

    fn node_of(&self, host: &Facts) -> Option<&Node> {
        self.nodes().iter().find(|node| node.id == host.node_id())
    }
}

impl Plan {
    /// # Errors
    /// All problems, for users.
    pub(super) fn new(request: &Request<'_>) -> Result<Self, Vec<String>> {
        let (mut hosts, mut problems) = (Vec::new(), Vec::new());
        for (index, host) in request.hosts.iter().enumerate() {
            match HostPlan::new(request, index, host) {
                Ok(plan) => hosts.push(plan),
                Err(found) => problems.extend(found.iter().map(|it| format!("{}: {it}", host.destination))),
            }
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        let managers = request.nodes().iter().filter_map(manager_address);
        let tcp = managers.map(|it| it.port()).chain([CLUSTER_PORT_DEFAULT, IMAGE_PORT]).collect();
        let cluster = request.swarm.map(|it| &it.swarm.cluster);
        let tunnel = cluster.and_then(|it| u16::try_from(it.data_path_port).ok()).filter(|port| *port != 0);
        let tunnel = tunnel.unwrap_or(TUNNEL_PORT_DEFAULT);
        let peers: BTreeSet<_> =
            request.nodes().iter().flat_map(addresses).chain(hosts.iter().map(|it| it.address)).collect();
        let encrypts = match cluster {
            Some(cluster) => cluster.spec.encryption_config.encrypt_networks == Some(true),
            None => peers.iter().any(|address| Subnet::single(*address).is_public()),
        };
        let mut plan =
            Self { hosts, encrypts, peers, tcp, udp: [tunnel, tunnel.saturating_add(SEALED_PORT_ABOVE)] };
        problems.extend(plan.conflicts(request));
        problems.extend(plan.promote(request).err());
        if problems.is_empty() { Ok(plan) } else { Err(problems) }
    }

    pub(super) fn describe(&self, request: &Request<'_>) -> String {
        let (name, traffic) = (request.context.unwrap_or(request.entrance), "traffic between its nodes");
        let mut lines = vec![match (request.swarm, self.encrypts) {
            (None, true) => {
                format!("This creates a swarm, and a context \"{name}\" for it. All {traffic} is encrypted.")
            }
            (None, false) => format!(
                "This creates a swarm, and a context \"{name}\" for it. Its addresses are private, so {traffic} is not encrypted."
            ),
            (Some(_), _) => {
                format!(
                    "This adds nodes to the existing swarm \"{name}\". To create a new one instead, use --name CONTEXT."
                )
            }
        }];
        for (plan, host) in self.hosts.iter().zip(&request.hosts) {
            let steps = plan.steps(host);
            if plan.entry != Entry::LooksOn || !steps.is_empty() {
                let steps = if steps.is_empty() { "nothing to do".to_owned() } else { steps.join(", ") };
                lines.push(format!("  {} ({}): {steps}", host.name(), plan.address));
            }
            if plan.is_new() && !host.has("roots") {
                lines.push(
                    "    It has no root certificates, which pulls need: install the package ca-certificates."
                        .into(),
                );
            }
        }
        let unseen =
            request.nodes().iter().filter(|node| request.hosts.iter().all(|it| it.node_id() != node.id));
        let unseen: Vec<&str> = unseen.map(|node| node.description.hostname.as_str()).collect();
        if !unseen.is_empty() && self.hosts.iter().any(HostPlan::is_new) {
            lines.push(format!(
                "Not checked for firewalls: {}. Name them too, or open their ports to the new nodes yourself.",
                unseen.join(", ")
            ));
        }
        lines.join("\n")
    }

    fn conflicts(&self, request: &Request<'_>) -> Vec<String> {
        let (mut problems, mut taken) = (Vec::new(), BTreeSet::new());
        taken.extend(request.nodes().iter().filter(|node| node.status.state != "down").flat_map(addresses));
        for (plan, host) in self.hosts.iter().zip(&request.hosts).filter(|(plan, _)| plan.is_new()) {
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

    /// Only named hosts are promoted, and by default only if that gives three managers: two are no safer than one.
    fn promote(&mut self, request: &Request<'_>) -> Result<(), String> {
        let nodes = request.nodes().len() + self.hosts.iter().filter(|it| it.is_new()).count();
        let present = request.nodes().iter().filter(|node| node.spec.role == "manager").count().max(1);
        let wanted = request.managers.unwrap_or(if nodes >= 3 { 3 } else { 1 });
        let is_worker = |host: &Facts| request.node_of(host).is_none_or(|node| node.spec.role != "manager");
        let workers = self.hosts.iter_mut().zip(&request.hosts);
        let workers = workers
            .filter(|(plan, host)| matches!(plan.entry, Entry::Joins | Entry::IsThere) && is_worker(host));
        let workers: Vec<&mut HostPlan> = workers.map(|(plan, _)| plan).collect();
        let most = present + workers.len();
        match wanted.checked_sub(present).filter(|_| wanted <= most) {
            Some(more) => workers.into_iter().take(more).for_each(|plan| plan.is_promoted = true),
            None if request.managers.is_none() => {}
            None => {
                return Err(format!(
                    "--managers {wanted}: with these hosts, the swarm can have {present} to {most} managers"
                ));
            }
        }
        Ok(())
    }
}

impl HostPlan {
    pub(super) fn is_new(&self) -> bool {
        matches!(self.entry, Entry::Creates | Entry::Joins)
    }

    fn new(request: &Request<'_>, index: usize, host: &Facts) -> Result<Self, Vec<String>> {
        let is_entrance = request.entrance.strip_prefix("ssh://") == Some(&host.destination);
        let mut plan = Self {
            address: Ipv4Addr::UNSPECIFIED,
            upload: None,
            starts: !host.has("running"),
            admits_user: is_entrance && !host.has("root") && !host.has("grouped"),
            web_ports: Vec::new(),
            entry: if request.swarm.is_none() && index == 0 { Entry::Creates } else { Entry::Joins },
            is_promoted: false,
        };
        if let Some(node) = request.node_of(host) {
            plan.entry = if index < request.named { Entry::IsThere } else { Entry::LooksOn };
            plan.address = addresses(node).next().unwrap_or(Ipv4Addr::LOCALHOST);
            return Ok(plan);
        }
        let mut problems = checks::problems(request, host);
        if !host.has("program") {
            let binary = request.binaries.pick(host.architecture(), false);
            plan.upload = binary.map_err(|problem| problems.push(problem)).ok().cloned();
        }
        plan.address =
            address(host, request.network).map_err(|problem| problems.push(problem)).unwrap_or(plan.address);
        // Another server must not become public, and the user's own rules stay in force.
        plan.web_ports = WEB_PORTS
            .into_iter()
            .filter(|port| !host.listens_on(*port) && !host.has_rule_for(*port))
            .collect();
        if problems.is_empty() { Ok(plan) } else { Err(problems) }
    }

    fn steps(&self, host: &Facts) -> Vec<String> {
        let web = self.web_ports.iter().map(u16::to_string).collect::<Vec<_>>().join(" and ");
        let web = if web.is_empty() { web } else { format!(" and port {web} to all") };
        let role = if self.is_promoted { "manager" } else { "worker" };
        let steps = [
            self.upload.as_ref().map(|binary| format!("install Skep for {}", binary.architecture)),
            (self.is_new() && self.upload.is_none()).then(|| format!("keep {}", host.get("program"))),
            self.starts.then(|| "start it".to_owned()),
            self.admits_user.then(|| format!("add {} to the group skep", host.get("user"))),
            host.has("firewall").then(|| format!("open {} to the other nodes{web}", host.get("firewall"))),
            match self.entry {
                Entry::Creates => Some("create the swarm".to_owned()),
                Entry::Joins => Some(format!("join as a {role}")),
                Entry::IsThere | Entry::LooksOn => self.is_promoted.then(|| "become a manager".to_owned()),
            },
        ];
        steps.into_iter().flatten().collect()
    }
}

/// The address at which other nodes are to reach a host: where ssh arrives, or else that of its default route.
fn address(host: &Facts, network: Option<&str>) -> Result<Ipv4Addr, String> {
    let on = |link: &str| host.addresses().find(|own| own.0 == link).map(|own| own.1);
    let Some(network) = network else {
        let reached = host.get("reached").parse().ok().filter(|it: &Ipv4Addr| !it.is_loopback());
        let found = reached.or_else(|| on(host.get("uplink")));
        return found
            .ok_or_else(|| "nodes need IPv4 between them: choose an interface with --advertise-addr".into());
    };
    let found = match network.parse::<Subnet>() {
        Ok(subnet) => host.addresses().map(|own| own.1).find(|own| subnet.contains(*own)),
        Err(_) => on(network),
    };
    found.ok_or_else(|| {
        let all: Vec<String> =
            host.addresses().map(|(link, address)| format!("{address} on {link}")).collect();
        format!("it has no address in the interface or subnet {network}, only {}", all.join(", "))
    })
}

pub(super) fn manager_address(node: &Node) -> Option<SocketAddrV4> {
    node.manager_status.as_ref()?.addr.parse().ok()
}

fn addresses(node: &Node) -> impl Iterator<Item = Ipv4Addr> {
    let all = [manager_address(node).map(|it| *it.ip()), node.status.addr.parse().ok()].into_iter().flatten();
    all.filter(|address| !address.is_loopback() && !address.is_unspecified())
}
