//! One link to other nodes and its entries in the kernel, and the changes to them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use nix::errno::Errno;

use super::local_rule::put_behind_gates;
use super::{Device, ExistingLink, Kind, Number, TunnelEntry, entries};
use crate::Result;
use crate::host::links;
use crate::kernel::family::Family;
use crate::kernel::netlink::NetlinkSocket;
use crate::wireguard::Underlay;

/// Errors for entries that no longer exist: routes; neighbours and rules; entries whose link is gone.
const GONE: [Errno; 3] = [Errno::ESRCH, Errno::ENOENT, Errno::ENODEV];

/// A link to other nodes and the entries that lead into it, as they are in the kernel.
#[derive(Debug)]
pub(crate) struct Tunnel {
    kind: Kind,
    /// The link, as we last saw it; none if there is none or we have not looked yet.
    link: Option<ExistingLink>,
    /// The index of a link with the other name, which stays until the routes have left it.
    former: Option<u32>,
    entries: BTreeSet<TunnelEntry>,
}

impl Tunnel {
    /// Empty until [`Self::look`] is called.
    pub(crate) fn new(kind: Kind) -> Self {
        Self { kind, link: None, former: None, entries: BTreeSet::new() }
    }

    /// This node's end of the link, if it exists.
    pub(crate) fn device(&self) -> Option<Device> {
        self.link.and_then(|link| link.device)
    }

    /// The index of the link, if it exists.
    pub(crate) fn index(&self) -> Option<u32> {
        self.link.map(|link| link.index)
    }

    /// Reads the present state from the kernel. Users may have deleted the link, and other programs that
    /// manage the host's network may have deleted rules. For an unchanged link, the known entries except
    /// rules are kept.
    pub(crate) fn look(&mut self, socket: &mut NetlinkSocket) -> Result<()> {
        let mut all = Vec::new();
        for name in self.kind.names() {
            all.extend(ExistingLink::look(socket, self.kind, name)?);
        }
        all.sort_by_key(|link| link.index);
        let found = all.pop();
        self.former = all.pop().map(|link| link.index);
        match found {
            Some(link) if found != self.link => self.entries = entries::read(socket, self.kind, link.index)?,
            Some(_) => {
                self.entries.retain(|entry| !entry.is_rule());
                self.entries.extend(entries::rules(socket, self.kind)?);
            }
            None => self.entries = entries::rules(socket, self.kind)?,
        }
        self.link = found;
        Ok(())
    }

    /// Creates the link again if it differs from `device`, prepares it for IPv6 if requested, and returns its
    /// index. Does nothing without `device`.
    pub(crate) fn ensure(
        &mut self,
        socket: &mut NetlinkSocket,
        device: Option<Device>,
        underlay: Option<&mut Underlay>,
        ipv6: bool,
    ) -> Result<Option<u32>> {
        self.look(socket)?;
        let Some(device) = device else { return Ok(None) };
        let index = match self.link {
            Some(link) if link.device == Some(device) => link.index,
            Some(link) if link.device.is_some_and(|there| Device { mtu: device.mtu, ..there } == device) => {
                socket.all(&[links::set_mtu(link.index, device.mtu)], &[])?;
                self.link = Some(ExistingLink { device: Some(device), ..link });
                link.index
            }
            _ => self.remake(socket, device, underlay)?,
        };
        // Another program may have flushed the link's addresses.
        socket.all(&[links::hidden_address(index, device.number.hop())], &[])?;
        if ipv6 {
            socket.all(&device.ready_for_ipv6(index), &[])?;
        }
        Ok(Some(index))
    }

    /// Adds the missing entries, if the link exists.
    pub(crate) fn extend(
        &mut self,
        socket: &mut NetlinkSocket,
        wanted: &BTreeSet<TunnelEntry>,
    ) -> Result<()> {
        let Some(ExistingLink { index, .. }) = self.link else { return Ok(()) };
        let missing: Vec<_> = wanted.difference(&self.entries).copied().collect();
        let messages: Vec<_> = missing.iter().map(|entry| entry.add(self.kind, index)).collect();
        // The kernel accepts duplicates only for rules, unless asked to refuse them.
        socket.all(&messages, &[Errno::EEXIST])?;
        if missing.contains(&TunnelEntry::Gate(Family::V6)) {
            put_behind_gates(socket)?;
        }
        self.entries.extend(missing);
        Ok(())
    }

    /// Removes entries that are not wanted; without a `device`, also the link.
    pub(crate) fn trim(
        &mut self,
        socket: &mut NetlinkSocket,
        device: Option<Device>,
        wanted: &BTreeSet<TunnelEntry>,
    ) -> Result<()> {
        let index = self.link.map_or(0, |link| link.index);
        let extra = self.entries.iter().rev().filter(|entry| !wanted.contains(entry));
        let extra = extra.filter(|entry| !has_replaced(wanted, entry));
        let messages: Vec<_> = extra.map(|entry| entry.remove(self.kind, index)).collect();
        socket.all(&messages, &GONE)?;
        self.entries.retain(|entry| wanted.contains(entry));
        self.remove_former(socket)?;
        if device.is_none() {
            self.remove_link(socket)?;
        }
        Ok(())
    }

    /// Removes routes to these addresses that are not wanted.
    pub(crate) fn trim_some(
        &mut self,
        socket: &mut NetlinkSocket,
        addresses: &BTreeSet<IpAddr>,
        wanted: &BTreeSet<TunnelEntry>,
    ) -> Result<()> {
        let Some(ExistingLink { index, .. }) = self.link else { return Ok(()) };
        let there = addresses.iter().flat_map(|address| self.entries.range(TunnelEntry::routes_to(*address)));
        let extra: Vec<_> = there.filter(|entry| !wanted.contains(entry)).copied().collect();
        let gone = extra.iter().filter(|entry| !has_replaced(wanted, entry));
        let messages: Vec<_> = gone.map(|entry| entry.remove(self.kind, index)).collect();
        socket.all(&messages, &GONE)?;
        extra.iter().for_each(|entry| {
            self.entries.remove(entry);
        });
        Ok(())
    }

    /// Removes the link and all its entries.
    pub(crate) fn remove(&mut self, socket: &mut NetlinkSocket) -> Result<()> {
        self.look(socket)?;
        self.trim(socket, None, &BTreeSet::new())
    }

    fn remake(
        &mut self,
        socket: &mut NetlinkSocket,
        device: Device,
        underlay: Option<&mut Underlay>,
    ) -> Result<u32> {
        self.remove_former(socket)?;
        self.former = self.link.take_if(|link| link.name != device.name()).map(|link| link.index);
        self.remove_link(socket)?;
        let index = device.make(socket, underlay)?;
        self.link = Some(ExistingLink { index, name: device.name(), device: Some(device) });
        Ok(index)
    }

    fn remove_former(&mut self, socket: &mut NetlinkSocket) -> Result<()> {
        socket.all(self.former.take().map(links::delete).as_slice(), &[Errno::ENODEV])
    }

    fn remove_link(&mut self, socket: &mut NetlinkSocket) -> Result<()> {
        if let Some(link) = self.link.take() {
            socket.all(&[links::delete(link.index)], &[Errno::ENODEV])?;
        }
        // All entries except rules were removed with the link.
        self.entries.retain(|entry| entry.is_rule());
        Ok(())
    }

    /// The MTUs of the routes to nodes, in bytes, where they differ from that of the link.
    pub(crate) fn path_mtus(&self) -> BTreeMap<Number, u32> {
        let mtus = self.entries.iter().filter_map(|entry| match entry {
            TunnelEntry::Back(Family::V4, number, mtu) if *mtu != 0 => Some((*number, *mtu)),
            _ => None,
        });
        mtus.collect()
    }

    /// The entries, as last seen.
    pub(crate) fn entries(&self) -> &BTreeSet<TunnelEntry> {
        &self.entries
    }
}

/// Whether adding a wanted entry has already replaced this one.
fn has_replaced(wanted: &BTreeSet<TunnelEntry>, entry: &TunnelEntry) -> bool {
    entry.same_but_size().is_some_and(|same| wanted.range(same).next().is_some())
}
