//! Keeps the routes to tasks on other nodes as this host's state requires.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Instant;

use skep_model::{NodeId, TunnelKey};
use tokio::sync::watch;

use super::Host;
use super::tunnel::{Kind, Number};
use crate::sandbox::Address;
use crate::{Result, TunnelReport};

impl Host {
    /// The addresses of this host's containers.
    pub(super) fn local(&self) -> BTreeSet<Ipv4Addr> {
        self.containers
            .values()
            .flat_map(|container_link| &container_link.addresses)
            .map(|entry| entry.address)
            .collect()
    }

    /// Adds the missing routes to other nodes. Those that cannot be added are recorded in `tunnel_plan`, with
    /// the reason.
    pub(super) fn extend_tunnel(&mut self) {
        let local = self.local();
        self.tunnels.extend(&mut self.route, &mut self.tunnel_plan, &local);
    }

    /// Adds the missing routes to these addresses. If that fails, adds all routes again, to find out which
    /// link is affected.
    pub(super) fn extend_tunnel_to(&mut self, addresses: &BTreeSet<Ipv4Addr>) {
        let local = self.local();
        if let Err(error) = self.tunnels.extend_some(&mut self.route, &self.tunnel_plan, &local, addresses) {
            tracing::warn!(%error, "cannot add a route to another node; setting up all of them again");
            self.extend_tunnel();
        }
    }

    /// Removes unwanted routes, either those to these addresses or all.
    pub(super) fn trim_tunnel_of(&mut self, addresses: Option<&BTreeSet<Ipv4Addr>>) -> Result<()> {
        let Some(addresses) = addresses else { return self.trim_tunnel() };
        let local = self.local();
        self.tunnels.trim_some(&mut self.route, &self.tunnel_plan, &local, addresses)
    }

    /// Removes all unwanted routes.
    pub(super) fn trim_tunnel(&mut self) -> Result<()> {
        let local = self.local();
        self.tunnels.trim(&mut self.route, &self.tunnel_plan, &local)
    }

    /// Whether [`Self::tend`] has anything to do.
    pub(super) fn needs_care(&self) -> bool {
        self.applied.is_some() && self.tunnels.need_care()
    }

    /// When [`Self::tend`] should be called, if that is sooner than usual.
    pub(super) fn care_due(&self) -> Option<Instant> {
        self.tunnels.seal.due()
    }

    /// Periodic work: changes the key for encrypted networks, and repairs routes that could not be added or
    /// that another program removed.
    pub(crate) fn tend(&mut self) {
        if let Err(error) = self.tunnels.seal.tend() {
            tracing::warn!(%error, "cannot change the key for encrypted networks; trying again");
        }
        if self.applied.is_some()
            && self.tunnels.are_broken()
            && let Err(error) = self.apply(self.table.clone())
        {
            tracing::warn!(%error, "cannot repair the routes to other nodes");
        }
    }

    /// The state of the routes to other nodes.
    pub(crate) fn tunnel_report(&mut self) -> TunnelReport {
        let faults = self.tunnels.faults(&self.tunnel_plan);
        self.tunnels.seal.report(faults)
    }

    /// WireGuard's port, and the nodes with tasks on encrypted networks that have no session with this one. Other nodes
    /// may not use WireGuard at all.
    pub(crate) fn without_session(&mut self) -> Option<(u16, Vec<(NodeId, Ipv4Addr)>)> {
        let (port, mut needed) =
            (self.tunnel_plan.seal()?.outer.port, self.tunnel_plan.behind(Kind::Encrypted));
        let report = self.tunnels.seal.report(Vec::new());
        let silent: BTreeSet<_> =
            report.sealed.iter().filter(|peer| !peer.connected).map(|peer| peer.number).collect();
        needed.retain(|number| silent.contains(&number.value()));
        let nodes = self.tunnel_plan.others().into_iter().filter(|(_, (number, _))| needed.contains(number));
        Some((port, nodes.map(|(node, (_, address))| (node, address)).collect()))
    }

    /// The node's key for encrypted networks; the receiver also gets every later key.
    pub(crate) fn tunnel_key(&self) -> watch::Receiver<TunnelKey> {
        self.tunnels.seal.key()
    }

    /// Creates a new key.
    pub(crate) fn rotate_tunnel_key(&mut self) -> Result<()> {
        self.tunnels.seal.rotate()
    }

    /// Updates the routes to these addresses after a container with them was attached to or removed from this
    /// host. The table may still say that a task with the address is on another node. Routes of a previous
    /// daemon are kept until the first table.
    pub(super) fn lead_again(&mut self, addresses: &[Address]) -> Result<()> {
        if self.applied.is_none() || !addresses.iter().any(|entry| self.tunnel_plan.leads_to(entry.address)) {
            return Ok(());
        }
        self.extend_tunnel();
        self.trim_tunnel()
    }

    /// Records the largest packet that arrives at a node through the unencrypted link; none if packets of the
    /// link's full size arrive. Returns whether this has changed.
    pub(crate) fn set_path_mtu(&mut self, number: Number, mtu: Option<u32>) -> Result<bool> {
        let before = self.path_mtus.get(&number).copied();
        if before == mtu || !self.tunnel_plan.peers.contains_key(&number) {
            return Ok(false);
        }
        let _ = match mtu {
            Some(mtu) => self.path_mtus.insert(number, mtu),
            None => self.path_mtus.remove(&number),
        };
        self.tunnel_plan = std::mem::take(&mut self.tunnel_plan).with_small(self.path_mtus.clone());
        self.extend_tunnel();
        self.trim_tunnel()?;
        Ok(true)
    }

    /// Undoes the changes of a table that could not be applied completely.
    pub(super) fn lead_as_before(&mut self) {
        if self.applied.is_none() {
            return;
        }
        self.extend_tunnel();
        if let Err(error) = self.trim_tunnel() {
            tracing::warn!(%error, "cannot restore the routes to other nodes");
        }
    }
}
