//! The state of the host's network as far as we know it, and how a new endpoint table changes it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;
use std::time::Duration;

use skep_model::limits::INGRESS_NAME;
use skep_model::{EndpointNetwork, EndpointTable};

use super::address_pairs::AddressPairs;
use super::awaited_ports::AwaitedPorts;
use super::containers::ContainerLink;
use super::frame::Frame;
use super::links;
use super::own_table::OwnTable;
use super::owners::Owners;
use super::range::Range;
use super::reserved_ports::ReservedPorts;
use super::ruleset;
use super::scope::Scope;
use super::services::{Difference, Key, Part, ServicePlan};
use super::stale::leading_anew;
use super::tunnel::{Number, Route, TunnelPlan, restore_local_rule};
use super::tunnels::Tunnels;
use super::{Applied, LeftOut};
use crate::firewall::{Exceptions, FirewallMode};
use crate::kernel::conntrack::StaleFlows;
use crate::kernel::family::Family;
use crate::kernel::netlink::NetlinkSocket;
use crate::kernel::nft::{Batch, table_there};
use crate::kernel::sysctl::{Sysctls, has_ipv6};
use crate::pace::AuditSchedule;
use crate::wireguard::Seal;
use crate::{NetworkError, PortInUse, Result};

/// Delay between another program's change and the audit. It often makes several in a row.
const AUDIT_DELAY: Duration = Duration::from_millis(10);

/// The result of a change in the kernel.
struct KernelUpdate {
    /// The new part of the plan, for each table.
    parts: Vec<Part>,
    /// Ports that another process uses.
    refused: Vec<PortInUse>,
}

/// The routes to tasks before a table was applied.
enum FormerRoutes {
    /// All of them.
    Whole(Box<TunnelPlan>),
    /// The former routes to the changed addresses.
    Part(Vec<(Ipv4Addr, Option<Route>)>),
}

/// The state of one host's network.
#[derive(Debug)]
pub(crate) struct Host {
    pub(super) directory: PathBuf,
    pub(super) mtu: u32,
    pub(super) route: NetlinkSocket,
    pub(super) filter: NetlinkSocket,
    pub(super) containers: BTreeMap<String, ContainerLink>,
    /// The nft tables: one for IPv4, and one for IPv6 if containers have IPv6.
    pub(super) tables: Vec<OwnTable>,
    /// All addresses that were ever targets; their UDP flows must be deleted.
    pub(super) served: BTreeSet<IpAddr>,
    /// UDP flows to delete; see [`Self::forget_stale`].
    pub(super) stale: StaleFlows,
    /// The existing links and routes to other nodes.
    pub(super) tunnels: Tunnels,
    /// Path MTUs in bytes of the nodes that packets of the unencrypted link's full size do not reach.
    pub(super) path_mtus: BTreeMap<Number, u32>,
    /// The links and routes to other nodes that the table wants.
    pub(super) tunnel_plan: TunnelPlan,
    /// The version of the last table.
    pub(super) applied: Option<u64>,
    pub(super) table: EndpointTable,
    /// Which services the addresses in the table belong to.
    pub(super) owners: Owners,
    pub(super) left_out: LeftOut,
    pub(super) sysctls: Sysctls,
    /// The nft generation at which the table was last found correct.
    pub(super) sound_at: Option<u32>,
    /// The host's addresses at the last audit of the tables.
    pub(super) own_addresses: [Option<std::net::IpAddr>; 2],
    /// When the kernel's configuration is next compared with the wanted one.
    pub(super) audits: AuditSchedule,
    /// Whether services or a tunnel of a previous daemon are kept until the first table.
    adopted: bool,
    holds: ReservedPorts,
    pub(super) awaited_ports: AwaitedPorts,
}

impl Host {
    /// Takes over the existing configuration, or creates it.
    pub(crate) fn open(directory: PathBuf, mtu: u32, seal: Seal) -> Result<Self> {
        let sysctls = Sysctls::new(&directory);
        sysctls.set()?;
        let mut filter = NetlinkSocket::netfilter()?;
        let mut route = NetlinkSocket::route()?;
        let mut tunnels = Tunnels::new(seal);
        restore_local_rule(&mut route)?;
        tunnels.look(&mut route)?;
        let mut tables = vec![OwnTable::open(&mut filter, Family::V4, tunnels.end())?];
        let table6 =
            || sysctls.set_ipv6().and_then(|()| OwnTable::open(&mut filter, Family::V6, tunnels.end()));
        match has_ipv6().then(table6).transpose() {
            Ok(table) => tables.extend(table),
            Err(error) => tracing::warn!(%error, "containers have no IPv6 on this host"),
        }
        let adopted = tables.iter().any(|table| table.plan != ServicePlan::default()) || tunnels.are_there();
        Ok(Self {
            directory,
            mtu,
            route,
            filter,
            containers: BTreeMap::new(),
            tables,
            served: BTreeSet::new(),
            stale: StaleFlows::default(),
            path_mtus: tunnels.path_mtus(),
            tunnels,
            tunnel_plan: TunnelPlan::default(),
            applied: None,
            adopted,
            sysctls,
            sound_at: None,
            own_addresses: super::own_address::own_addresses(),
            audits: AuditSchedule::new(AUDIT_DELAY),
            table: EndpointTable::default(),
            owners: Owners::default(),
            left_out: LeftOut::default(),
            holds: ReservedPorts::default(),
            awaited_ports: AwaitedPorts::default(),
        })
    }

    /// The version of the last table.
    pub(crate) fn applied(&self) -> Option<u64> {
        self.applied
    }

    /// The ports of the sockets through which we change routes and nft tables.
    pub(crate) fn netlink_ports(&self) -> Result<[u32; 2]> {
        Ok([self.route.port()?, self.filter.port()?])
    }

    /// Whether containers on this host have IPv6.
    pub(crate) fn ipv6(&self) -> bool {
        self.tables.iter().any(|table| table.family == Family::V6)
    }

    /// Applies the table, or the changes of a partial one, to the kernel. Also returns a table that undoes
    /// the change.
    pub(crate) fn apply(&mut self, table: EndpointTable) -> Result<(Applied, EndpointTable)> {
        if table.partial && self.applied.is_none() {
            return Err(NetworkError::NothingToChange(table.version));
        }
        let only_services = self.only_services(&table);
        let undo = self.table.merge(table);
        let scope = only_services.then(|| Scope::new(&self.table, &undo));
        if undo.partial {
            self.owners.follow(&self.table, &undo);
        } else {
            self.owners = Owners::new(&self.table);
        }
        let before = self.reach_anew(scope.as_ref());
        let addresses = scope.as_ref().map(|scope| scope.addresses.clone());
        let KernelUpdate { parts, refused } = match self.follow(scope) {
            Ok(done) => done,
            Err(error) => {
                self.take_back(undo, before);
                return Err(error);
            }
        };
        let refused = refused.into_iter().chain(self.ports_of_containers(&undo)).collect();
        self.note_gone_targets(&undo);
        self.left_out.follow(&self.table);
        self.adopted = false;
        self.replace(parts);
        self.applied = Some(self.table.version);
        self.release_ports();
        if let Err(error) = self.trim_tunnel_of(addresses.as_ref()) {
            tracing::warn!(%error, "cannot remove an old route to another node; trying again with the next table");
        }
        Ok((Applied { version: self.table.version, ports_in_use: refused }, undo))
    }

    /// Computes the routes to tasks from the present table, all or those within the scope. Returns the former
    /// ones.
    fn reach_anew(&mut self, scope: Option<&Scope>) -> FormerRoutes {
        match scope {
            Some(scope) => {
                FormerRoutes::Part(self.tunnel_plan.follow(&self.table, &self.owners, &scope.addresses))
            }
            None => {
                let tunnel_plan =
                    TunnelPlan::new(&self.table, self.mtu).on_host(crate::kernel::host_ranges::is_own);
                self.path_mtus.retain(|number, _| tunnel_plan.peers.contains_key(number));
                let tunnel_plan = tunnel_plan.with_small(self.path_mtus.clone());
                FormerRoutes::Whole(Box::new(std::mem::replace(&mut self.tunnel_plan, tunnel_plan)))
            }
        }
    }

    fn take_back(&mut self, undo: EndpointTable, before: FormerRoutes) {
        self.table.merge(undo);
        self.owners = Owners::new(&self.table);
        match before {
            FormerRoutes::Part(routes) => drop(self.tunnel_plan.lead(routes)),
            FormerRoutes::Whole(tunnel_plan) => self.tunnel_plan = *tunnel_plan,
        }
        self.release_ports();
        self.lead_as_before();
    }

    /// Whether only services differ in the table and everything else is already in the kernel. A link that
    /// could not be created is tried again with each table, and affects all services.
    fn only_services(&self, table: &EndpointTable) -> bool {
        table.partial
            && self.tunnel_plan.lost().is_empty()
            && table.networks.is_empty()
            && table.networks_gone.is_empty()
            && table.peers.is_empty()
            && table.peers_gone.is_empty()
            && (table.own, table.tunnel_port) == (self.table.own, self.table.tunnel_port)
    }

    /// Adds the routes to other nodes first, then the rules that lead there: those in the scope, or all.
    fn follow(&mut self, scope: Option<Scope>) -> Result<KernelUpdate> {
        match &scope {
            Some(scope) => self.extend_tunnel_to(&scope.addresses),
            None => self.extend_tunnel(),
        }
        let keys = scope.map(|scope| scope.keys);
        // Another program may have deleted them (`nft flush ruleset`, a restart of a firewall).
        for table in &self.tables {
            if !table_there(&mut self.filter, table.name())? {
                tracing::warn!(family = ?table.family, "another program deleted our nft table; creating it again");
                return self.commit_anew();
            }
        }
        // If a link was lost meanwhile, other services are affected too.
        let keys = keys.filter(|_| self.tunnel_plan.lost().is_empty());
        let (parts, refused) = self.reserve_ports(keys);
        match self.commit(&parts) {
            Ok(()) => Ok(KernelUpdate { parts, refused }),
            Err(error) => {
                tracing::warn!(%error, "another program changed our nft tables; creating them again");
                self.commit_anew()
            }
        }
    }

    /// Applies the published ports of containers, and the tasks that are left out, to the kernel. If a previous daemon's ports were taken over,
    /// this waits for the first table.
    pub(super) fn refresh_ports(&mut self) -> Result<Vec<PortInUse>> {
        if self.adopted {
            return Ok(Vec::new());
        }
        let (parts, refused) = self.reserve_ports(None);
        self.commit(&parts)?;
        self.replace(parts);
        self.release_ports();
        Ok(refused)
    }

    fn wanted(&self, keys: Option<&BTreeSet<Key>>) -> ServicePlan {
        let ports = self.containers.values().filter_map(|container_link| {
            Some((container_link.addresses.first()?.address, container_link.published.as_slice()))
        });
        ServicePlan::new(&self.table, &self.tunnel_plan, &self.left_out, ports, keys)
    }

    /// Pairs of IPv4 and IPv6 addresses that belong together, if containers have IPv6.
    pub(super) fn address_pairs(&self) -> AddressPairs {
        AddressPairs::new(&self.table)
            .and_of(self.containers.values().flat_map(|container_link| &container_link.addresses))
    }

    /// The new parts of the plan for these keys (or for all), for each table, without ports that others use.
    /// A port that is taken in IPv4 is not published in IPv6 either.
    fn reserve_ports(&mut self, keys: Option<BTreeSet<Key>>) -> (Vec<Part>, Vec<PortInUse>) {
        let mut whole = Part { plan: self.wanted(keys.as_ref()), keys };
        let mut refused = self.holds.reserve(Family::V4, &mut whole.plan);
        let mut parts = Vec::new();
        if self.ipv6() {
            let mut six = whole.in_ipv6(&self.address_pairs(), &self.tunnel_plan);
            refused.extend(self.holds.reserve(Family::V6, &mut six.plan));
            parts.push(six);
        }
        self.awaited_ports.note(whole.keys.as_ref(), &refused);
        parts.insert(0, whole.of_ipv4());
        (parts, refused)
    }

    fn release_ports(&mut self) {
        self.tables.iter().for_each(|table| self.holds.release(table.family, &table.plan));
    }

    /// Records the parts as the new targets of the tables.
    fn replace(&mut self, parts: Vec<Part>) {
        for (table, Part { keys, plan }) in self.tables.iter_mut().zip(parts) {
            self.stale
                .extend(leading_anew(table.family, plan.keys().filter(|key| !table.plan.contains(*key))));
            table.plan.replace(keys.as_ref(), plan);
        }
    }

    /// Changes all tables in one transaction.
    fn commit(&mut self, parts: &[Part]) -> Result<()> {
        let (mut first, mut then, mut frames) = (Vec::new(), Vec::new(), Vec::new());
        for (table, part) in self.tables.iter().zip(parts) {
            let (mut before, mut batch) = (Batch::new(table.name()), Batch::new(table.name()));
            let frame = self.frame(table.family);
            frame.difference(&table.frame, &mut batch);
            frames.push(frame);
            let difference = Difference::new(&table.plan, &part.plan, part.keys.as_ref());
            difference.prepare(&mut before);
            difference.change(&mut batch);
            first.push(before);
            then.push(batch);
        }
        Batch::commit_all(first, &mut self.filter)?;
        Batch::commit_all(then, &mut self.filter)?;
        self.committed(parts, frames);
        Ok(())
    }

    /// The wanted content of the family's table, apart from services and containers.
    pub(super) fn frame(&self, family: Family) -> Frame {
        let attached = self.containers.values().flat_map(|container_link| &container_link.addresses);
        let attached = attached.filter_map(|entry| Range::of(family, entry.subnet, entry.subnet6));
        let range = |network: &EndpointNetwork| Range::of(family, network.subnet, network.subnet6);
        let networks = &self.table.networks;
        let mut frame = Frame {
            end: self.tunnel_plan.end(),
            subnets: networks.iter().filter_map(range).collect(),
            sealed: networks.iter().filter(|network| network.encrypted).filter_map(range).collect(),
            ingress: networks
                .iter()
                .filter(|network| network.name == INGRESS_NAME)
                .filter_map(range)
                .collect(),
            peers: self.tunnel_plan.peers.clone(),
        };
        frame.add_subnets(attached.collect::<BTreeSet<_>>());
        frame
    }

    /// Used when the kernel's tables are not in the expected state: replaces them completely, in one
    /// transaction.
    fn commit_anew(&mut self) -> Result<KernelUpdate> {
        let (parts, refused) = self.reserve_ports(None);
        self.rebuild(&parts)?;
        Ok(KernelUpdate { parts, refused })
    }

    /// Builds complete tables with these plans and replaces the existing ones, in one transaction.
    pub(super) fn rebuild(&mut self, parts: &[Part]) -> Result<()> {
        let mut batches = Vec::new();
        for (table, part) in self.tables.iter().zip(parts) {
            let mut batch = Batch::new(table.name());
            if table_there(&mut self.filter, table.name())? {
                batch.table();
                batch.delete_table();
            }
            self.whole(&part.plan, &mut batch);
            batches.push(batch);
        }
        Batch::commit_all(batches, &mut self.filter)?;
        // Nothing may have led anywhere until now.
        for (table, part) in self.tables.iter().zip(parts) {
            self.stale.extend(leading_anew(table.family, part.plan.keys()));
        }
        self.committed(parts, self.tables.iter().map(|table| self.frame(table.family)).collect());
        Ok(())
    }

    /// Adds the complete content of the batch's table, with this plan.
    pub(super) fn whole(&self, plan: &ServicePlan, batch: &mut Batch) {
        self.frame(batch.family()).all(batch);
        self.containers.values().for_each(|container_link| container_link.add_elements(batch));
        let difference = Difference::new(&ServicePlan::default(), plan, None);
        difference.prepare(batch);
        difference.change(batch);
    }

    /// Records what is now in the kernel.
    fn committed(&mut self, parts: &[Part], frames: Vec<Frame>) {
        for (table, frame) in self.tables.iter_mut().zip(frames) {
            table.frame = frame;
        }
        self.served.extend(parts.iter().flat_map(|part| part.plan.targets()));
    }

    /// Removes all our configuration from the host.
    pub(crate) fn close(&mut self) -> Result<()> {
        for link in links::ours(&mut self.route)? {
            self.remove_link(link.index)?;
        }
        self.tunnels.remove(&mut self.route)?;
        // Also the IPv6 table, even if IPv6 was switched off meanwhile.
        for family in Family::ALL {
            let table = ruleset::table(family);
            if table_there(&mut self.filter, table).unwrap_or(family == Family::V4) {
                let mut batch = Batch::new(table);
                batch.delete_table();
                batch.commit(&mut self.filter)?;
            }
        }
        self.holds.clear();
        self.containers.clear();
        self.stale = StaleFlows::default();
        self.tables.clear();
        (self.table, self.owners) = Default::default();
        self.tunnel_plan = TunnelPlan::default();
        self.applied = None;
        self.path_mtus.clear();
        self.sysctls.restore()?;
        Exceptions::new(&self.directory).update(FirewallMode::Off)
    }
}
