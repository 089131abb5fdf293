//! Both links to other nodes together, and the encryption for one of them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::tunnel::{Kind, Number, Tunnel, TunnelEnd, TunnelPlan};

use crate::Result;
use crate::kernel::family::Family;
use crate::kernel::netlink::NetlinkSocket;
use crate::wireguard::Seal;

/// Both links to other nodes, with their kernel entries and the encryption of the sealed link.
#[derive(Debug)]
pub(crate) struct Tunnels {
    unencrypted: Tunnel,
    sealed: Tunnel,
    pub(super) seal: Seal,
    /// Why a link could not be created.
    faults: BTreeMap<Kind, String>,
    /// The errors that are already logged.
    reported: BTreeSet<String>,
}

impl Tunnels {
    /// Empty until [`Self::look`] is called.
    pub(super) fn new(seal: Seal) -> Self {
        Self {
            unencrypted: Tunnel::new(Kind::Unencrypted),
            sealed: Tunnel::new(Kind::Encrypted),
            seal,
            faults: BTreeMap::new(),
            reported: BTreeSet::new(),
        }
    }

    /// Reads what a previous daemon left in the kernel.
    pub(super) fn look(&mut self, socket: &mut NetlinkSocket) -> Result<()> {
        self.unencrypted.look(socket)?;
        self.sealed.look(socket)
    }

    /// Discards what is known of the kernel's state, so that it is read again before the next change.
    pub(super) fn forget(&mut self) {
        self.unencrypted = Tunnel::new(Kind::Unencrypted);
        self.sealed = Tunnel::new(Kind::Encrypted);
    }

    /// This node's end of the tunnel, as the unencrypted link has it.
    pub(super) fn end(&self) -> Option<TunnelEnd> {
        let device = self.unencrypted.device()?;
        Some(TunnelEnd { number: device.number, outer: device.outer? })
    }

    /// The index of the unencrypted link, if it exists.
    pub(super) fn unencrypted_index(&self) -> Option<u32> {
        self.unencrypted.index()
    }

    /// Whether one of the links has this index.
    pub(super) fn has(&self, index: u32) -> bool {
        [&self.unencrypted, &self.sealed].iter().any(|link| link.index() == Some(index))
    }

    /// The MTUs of the unencrypted routes to nodes, in bytes, where they differ from that of the link.
    pub(super) fn path_mtus(&self) -> BTreeMap<Number, u32> {
        self.unencrypted.path_mtus()
    }

    /// Whether any of the links exists.
    pub(super) fn are_there(&self) -> bool {
        self.unencrypted.device().is_some() || self.sealed.device().is_some()
    }

    /// Whether any of the links has a route to a task.
    pub(super) fn lead_to_tasks(&self) -> bool {
        let mut entries = self.unencrypted.entries().iter().chain(self.sealed.entries());
        entries.any(|entry| entry.destination().is_some())
    }

    /// Adds missing links and routes. A link that cannot be created is marked as lost in `tunnel_plan`, which
    /// then has no routes through it. The other link, and the node's own services, are still updated.
    pub(super) fn extend(
        &mut self,
        socket: &mut NetlinkSocket,
        tunnel_plan: &mut TunnelPlan,
        local: &BTreeSet<Ipv4Addr>,
    ) {
        for kind in Kind::ALL.into_iter().filter(|kind| !tunnel_plan.is_lost(*kind)).collect::<Vec<_>>() {
            match self.extend_link(socket, tunnel_plan, kind, local) {
                Ok(()) => {
                    self.faults.remove(&kind);
                }
                Err(error) => {
                    let reason = format!("no packets can be sent to other nodes by {}: {error}", kind.name());
                    self.faults.insert(kind, reason);
                    tunnel_plan.lose(kind);
                    if kind == Kind::Encrypted
                        && let Err(error) = self.seal.stop()
                    {
                        tracing::warn!(%error, "cannot stop WireGuard");
                    }
                }
            }
        }
        self.tell(tunnel_plan);
    }

    fn extend_link(
        &mut self,
        socket: &mut NetlinkSocket,
        tunnel_plan: &mut TunnelPlan,
        kind: Kind,
        local: &BTreeSet<Ipv4Addr>,
    ) -> Result<()> {
        let ipv6 = tunnel_plan.families().contains(&Family::V6);
        if kind == Kind::Unencrypted {
            self.unencrypted.ensure(socket, tunnel_plan.device(kind), None, ipv6)?;
            return self.unencrypted.extend(socket, &tunnel_plan.entries(kind, local));
        }
        let plan = tunnel_plan.seal();
        let has_tap = self.sealed.device().is_some_and(|device| device.outer.is_none());
        let underlay = self.seal.choose(socket, plan.as_ref(), has_tap)?;
        tunnel_plan.in_kernel = underlay.is_some();
        let index = self.sealed.ensure(socket, tunnel_plan.device(kind), underlay, ipv6)?;
        // The routes leave a former link before that ends. Without a route, connections would be reset.
        self.sealed.extend(socket, &tunnel_plan.entries(kind, local))?;
        self.seal.follow(plan, index)
    }

    /// Adds only the routes to these addresses, on existing links.
    ///
    /// # Errors
    /// When the kernel refuses. [`Self::extend`] then finds out which link is affected.
    pub(super) fn extend_some(
        &mut self,
        socket: &mut NetlinkSocket,
        tunnel_plan: &TunnelPlan,
        local: &BTreeSet<Ipv4Addr>,
        addresses: &BTreeSet<Ipv4Addr>,
    ) -> Result<()> {
        Kind::ALL.into_iter().filter(|kind| !tunnel_plan.is_lost(*kind)).try_for_each(|kind| {
            let wanted = tunnel_plan.entries_of(kind, local, addresses);
            self.link(kind).extend(socket, &wanted)
        })
    }

    /// Removes unwanted routes to these addresses.
    pub(super) fn trim_some(
        &mut self,
        socket: &mut NetlinkSocket,
        tunnel_plan: &TunnelPlan,
        local: &BTreeSet<Ipv4Addr>,
        addresses: &BTreeSet<Ipv4Addr>,
    ) -> Result<()> {
        let both = tunnel_plan.with_pairs(addresses);
        Kind::ALL.into_iter().try_for_each(|kind| {
            let wanted = tunnel_plan.entries_of(kind, local, addresses);
            self.link(kind).trim_some(socket, &both, &wanted)
        })
    }

    /// Removes all unwanted entries.
    pub(super) fn trim(
        &mut self,
        socket: &mut NetlinkSocket,
        tunnel_plan: &TunnelPlan,
        local: &BTreeSet<Ipv4Addr>,
    ) -> Result<()> {
        for kind in Kind::ALL {
            self.link(kind).trim(socket, tunnel_plan.device(kind), &tunnel_plan.entries(kind, local))?;
        }
        Ok(())
    }

    /// Removes both links and all their entries.
    pub(super) fn remove(&mut self, socket: &mut NetlinkSocket) -> Result<()> {
        self.seal.stop()?;
        self.faults.clear();
        Kind::ALL.into_iter().try_for_each(|kind| self.link(kind).remove(socket))
    }

    /// What `tunnel_plan` needs but could not be set up, with the reasons.
    pub(super) fn faults(&self, tunnel_plan: &TunnelPlan) -> Vec<String> {
        let keyless = tunnel_plan.keyless().map(|(number, address)| {
            format!("no packets of encrypted networks can be sent to node {number} at {address}: managers do not know its key", number = number.value())
        });
        self.faults.values().cloned().chain(keyless).collect()
    }

    /// Whether another attempt may help.
    pub(super) fn are_broken(&self) -> bool {
        !self.faults.is_empty() || self.seal.is_broken()
    }

    /// Whether there is periodic work to do.
    pub(super) fn need_care(&self) -> bool {
        !self.faults.is_empty() || self.seal.is_used()
    }

    fn tell(&mut self, tunnel_plan: &TunnelPlan) {
        let faults: BTreeSet<String> = self.faults(tunnel_plan).into_iter().collect();
        for fault in faults.difference(&self.reported) {
            tracing::error!("{fault}; trying again");
        }
        for fault in self.reported.difference(&faults) {
            tracing::info!(was = fault, "the connection to other nodes works again");
        }
        self.reported = faults;
    }

    fn link(&mut self, kind: Kind) -> &mut Tunnel {
        match kind {
            Kind::Unencrypted => &mut self.unencrypted,
            Kind::Encrypted => &mut self.sealed,
        }
    }
}
