//! What happens on each host.

use std::net::Ipv4Addr;

use skep_model::Subnet;
use skep_model::version::LAST_RELEASE;
use skep_rest::{Node, Swarm};

use super::network::{self, Network};
use super::{access, checks, roles};
use crate::hosts::{Binaries, Binary, Facts};

/// Everything that a plan depends on.
#[derive(Debug)]
pub(super) struct Request<'a> {
    /// Those that the user has named, then other nodes of the swarm. The first creates the swarm if there is none.
    pub(super) hosts: Vec<&'a Facts>,
    pub(super) named: usize,
    pub(super) swarm: Option<&'a Existing>,
    /// What the user calls the swarm: its context, or else its address.
    pub(super) name: &'a str,
    pub(super) binaries: &'a Binaries,
    pub(super) managers: Option<usize>,
    /// An interface or a subnet.
    pub(super) network: Option<&'a str>,
    /// Users and pipelines that are to reach the managers.
    pub(super) clients: &'a [Subnet],
}

#[derive(Debug, Default)]
pub(super) struct Existing {
    pub(super) swarm: Swarm,
    pub(super) nodes: Vec<Node>,
    /// What the named hosts were before. They are not among the `nodes`.
    pub(super) former_nodes: Vec<Node>,
    /// The names of the services that cannot run on a manager.
    pub(super) needing_workers: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Plan {
    /// In the order of the request.
    pub(super) hosts: Vec<HostPlan>,
    pub(super) network: Network,
}

#[derive(Debug)]
pub(super) struct HostPlan {
    pub(super) address: Ipv4Addr,
    /// For a host that has no program.
    pub(super) upload: Option<Binary>,
    /// Whether its daemon has yet to become a running service that starts at boot.
    pub(super) installs: bool,
    pub(super) entry: Entry,
    pub(super) role: Role,
    /// Those whom its firewall is to let through to the managers' port.
    pub(super) clients: Vec<Subnet>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Worker,
    /// It joins as a worker, and a later run may promote it.
    WorkerByDefault,
    Promoted,
    Manager,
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

    pub(super) fn node_of(&self, host: &Facts) -> Option<&Node> {
        self.nodes().iter().find(|node| node.id == host.node_id())
    }

    /// The nodes whose hosts were not reached.
    pub(super) fn unseen(&self) -> impl Iterator<Item = &Node> {
        self.nodes().iter().filter(|node| self.hosts.iter().all(|host| host.node_id() != node.id))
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
        let network = Network::new(request, &hosts);
        problems.extend(network.conflicts(request, &hosts));
        problems.extend(roles::promote(request, &mut hosts).err());
        problems.extend(access::admit_clients(request, &mut hosts).err());
        if problems.is_empty() { Ok(Self { hosts, network }) } else { Err(problems) }
    }
}

impl HostPlan {
    pub(super) fn is_new(&self) -> bool {
        matches!(self.entry, Entry::Creates | Entry::Joins)
    }

    /// Whether it is one in the end.
    pub(super) fn is_manager(&self) -> bool {
        matches!(self.role, Role::Promoted | Role::Manager)
    }

    fn new(request: &Request<'_>, index: usize, host: &Facts) -> Result<Self, Vec<String>> {
        let node = request.node_of(host);
        let entry = match node {
            Some(_) if index < request.named => Entry::IsThere,
            Some(_) => Entry::LooksOn,
            None if request.swarm.is_none() && index == 0 => Entry::Creates,
            None => Entry::Joins,
        };
        let can_be_service = host.has("systemd") && !host.has("custom");
        let is_service = host.has("service") && host.has("enabled");
        let mut plan = Self {
            address: Ipv4Addr::UNSPECIFIED,
            upload: None,
            installs: entry != Entry::LooksOn && can_be_service && !is_service,
            entry,
            role: roles::before_promotions(request, entry, node),
            clients: Vec::new(),
        };
        if let Some(node) = node {
            if let Some(problem) = host
                .clone_of(node)
                .or_else(|| checks::lost_managers(request, host, node))
                .filter(|_| entry == Entry::IsThere)
            {
                return Err(vec![problem]);
            }
            let wanted = if entry == Entry::IsThere { request.network } else { None };
            plan.address = network::kept_address(host, node, wanted, request.nodes().len())
                .map_err(|problem| vec![problem])?;
            return Ok(plan);
        }
        let mut problems = checks::problems(request, host);
        if host.has("tester") {
            // Its own program has tried the firewall, and stays.
        } else if host.has("program") {
            let program = host.get("program");
            problems.push(format!(
                "its {program} is older than Skep {LAST_RELEASE}, or only the client: replace or remove it"
            ));
        } else {
            match request.binaries.pick(host.architecture(), false) {
                Ok(binary) => plan.upload = Some(binary.clone()),
                Err(problem) => problems.push(problem),
            }
        }
        match network::new_address(host, request.network, entry) {
            Ok(address) => plan.address = address,
            Err(problem) => problems.push(problem),
        }
        if problems.is_empty() { Ok(plan) } else { Err(problems) }
    }
}
