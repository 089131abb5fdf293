//! Connects containers to the host's network and disconnects them: links, routes and elements of nft sets.

use std::collections::BTreeSet;
use std::fs;
use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::BorrowedFd;
use std::path::PathBuf;

use nix::errno::Errno;
use skep_model::PublishedPort;

use super::Host;
use super::frame::Frame;
use super::links;
use super::own_table::OwnTable;
use super::range::Range;
use super::ruleset::{EGRESS, OWN, SOURCES, link_key};
use crate::kernel::conntrack::StaleFlows;
use crate::kernel::family::{Family, octets};
use crate::kernel::nft::{Batch, Element, elements};
use crate::sandbox::Address;
use crate::{NetworkError, Result};

/// A container's link and everything that belongs to it.
#[derive(Clone, Debug)]
pub(crate) struct ContainerLink {
    pub(crate) index: u32,
    pub(crate) link: String,
    pub(crate) addresses: Vec<Address>,
    pub(crate) egress_source: Option<Ipv4Addr>,
    pub(crate) published: Vec<PublishedPort>,
    /// Its name, for messages.
    pub(crate) name: String,
    /// Whether it belongs to a task of a service.
    pub(crate) of_task: bool,
    /// Its MTU in bytes, if that is not the usual one.
    pub(crate) mtu: Option<u32>,
}

impl ContainerLink {
    /// Its addresses of a family in network byte order, each with whether its network is internal.
    fn octets(&self, family: Family) -> impl Iterator<Item = (Vec<u8>, bool)> {
        let both =
            self.addresses.iter().flat_map(|entry| entry.both().zip(std::iter::repeat(entry.internal)));
        both.filter(move |(address, _)| Family::of(*address) == family)
            .map(|(address, internal)| (octets(address), internal))
    }

    /// The subnets of its addresses.
    fn ranges(&self, family: Family) -> impl Iterator<Item = Range> {
        self.addresses.iter().filter_map(move |entry| Range::of(family, entry.subnet, entry.subnet6))
    }

    fn sources(&self, family: Family) -> Vec<Element> {
        let key = |address: Vec<u8>| [link_key(self.index).as_slice(), &address].concat();
        self.octets(family).map(|(address, _)| Element::Key(key(address))).collect()
    }

    fn own(&self, family: Family) -> Vec<Element> {
        self.octets(family).map(|(address, _)| Element::Key(address.repeat(2))).collect()
    }

    fn egress(&self, family: Family) -> Vec<Element> {
        let outside = self.egress_source.is_some();
        let addresses = self.octets(family).filter(|(_, internal)| outside && !internal);
        addresses.map(|(address, _)| Element::Key(address)).collect()
    }

    /// Adds the container to the sets of addresses.
    pub(super) fn add_elements(&self, batch: &mut Batch) {
        let family = batch.family();
        batch.add(&SOURCES, &self.sources(family));
        batch.add(&OWN, &self.own(family));
        batch.add(&EGRESS, &self.egress(family));
    }

    fn remove_elements(&self, batch: &mut Batch) {
        let family = batch.family();
        batch.remove(&SOURCES, &self.sources(family));
        batch.remove(&OWN, &self.own(family));
        batch.remove(&EGRESS, &self.egress(family));
    }
}

impl Host {
    /// Creates the container's link, or with `adopt` takes over an existing one; returns true if it did.
    ///
    /// Without `adopt`, an existing link belongs to an earlier run, whose namespace is still being removed.
    pub(crate) fn connect(
        &mut self,
        container: &str,
        wanted: ContainerLink,
        namespace: BorrowedFd<'_>,
        adopt: bool,
    ) -> Result<(bool, u32)> {
        if !adopt {
            self.unplug(container)?;
        }
        if let Some(taken) = self.port_taken(container, &wanted).filter(|_| !adopt) {
            return Err(taken.into());
        }
        self.remember(container)?;
        let mut found = links::find(&mut self.route, &wanted.link)?;
        if let Some(index) = found
            && !adopt
        {
            self.remove_link(index)?;
            found = None;
        }
        let index = match found {
            Some(index) => index,
            None => self.make_link(&wanted, namespace)?,
        };
        let container_link = ContainerLink { index, ..wanted };
        let done = self.register(container, container_link);
        match (done, found) {
            (Ok(()), _) => Ok((found.is_some(), index)),
            // A running container keeps its link, even if a port cannot be published.
            (Err(NetworkError::Port(taken)), Some(_)) => {
                tracing::warn!(container, %taken, "a port of a running container is not published");
                Ok((true, index))
            }
            (Err(error), Some(_)) => Err(error),
            (Err(error), None) => {
                self.unplug(container)?;
                self.remove_link(index)?;
                Err(error)
            }
        }
    }

    /// The addresses of an attached container.
    pub(crate) fn addresses_of(&self, container: &str) -> Vec<Address> {
        self.containers.get(container).map(|link| link.addresses.clone()).unwrap_or_default()
    }

    /// Waits until a link whose other end has just come up can send. The kernel enables it in the background
    /// and drops packets that are sent earlier. A query about the link makes the kernel do it at once.
    pub(crate) fn settle(&mut self, link: &str) -> Result<()> {
        links::find(&mut self.route, link).map(drop)
    }

    fn make_link(&mut self, wanted: &ContainerLink, namespace: BorrowedFd<'_>) -> Result<u32> {
        let pair =
            links::make_pair(&wanted.link, &wanted.addresses, wanted.mtu.unwrap_or(self.mtu), namespace);
        self.route.all(&[pair], &[])?;
        let missing = NetworkError::Answer { action: format!("find the link {}", wanted.link) };
        let index = links::find(&mut self.route, &wanted.link)?.ok_or(missing)?;
        // A kernel without IPv6 refuses this, but does not create such addresses either.
        self.route.each(&[links::without_own_ipv6(index)])?;
        Ok(index)
    }

    fn register(&mut self, container: &str, container_link: ContainerLink) -> Result<()> {
        links::configure_host(&mut self.route, container_link.index, &container_link.addresses)?;
        let (mut batches, mut frames) = (Vec::new(), Vec::new());
        for table in &self.tables {
            let mut batch = Batch::new(table.name());
            if let Some(former) = self.containers.get(container) {
                former.remove_elements(&mut batch);
            }
            container_link.add_elements(&mut batch);
            let mut frame = table.frame.clone();
            frame.add_subnets(container_link.ranges(table.family));
            frame.difference(&table.frame, &mut batch);
            batches.push(batch);
            frames.push(frame);
        }
        Batch::commit_all(batches, &mut self.filter)?;
        for (table, frame) in self.tables.iter_mut().zip(frames) {
            table.frame = frame;
        }
        let (published, addresses) = (container_link.published.clone(), container_link.addresses.clone());
        if let Some(former) = self.containers.insert(container.to_owned(), container_link) {
            self.let_go(&former, &addresses)?;
        }
        self.lead_again(&addresses)?;
        if published.is_empty() {
            return Ok(());
        }
        let refused = self.refresh_ports()?;
        let of_ours =
            |port: &PublishedPort, protocol, number| port.protocol == protocol && port.published == number;
        let mine = refused
            .into_iter()
            .find(|taken| published.iter().any(|port| of_ours(port, taken.protocol, taken.port)));
        mine.map_or(Ok(()), |taken| Err(taken.into()))
    }

    /// Removes the container from routes and sets. Its link is removed with its namespace.
    pub(crate) fn unplug(&mut self, container: &str) -> Result<()> {
        self.disremember(container)?;
        let Some(container_link) = self.containers.remove(container) else { return Ok(()) };
        let addresses = container_link.addresses.iter().flat_map(Address::both);
        let routes: Vec<_> =
            addresses.map(|address| links::delete_route(container_link.index, address)).collect();
        // The link, and its routes with it, may already be gone.
        self.route.all(&routes, &[Errno::ESRCH, Errno::ENODEV])?;
        self.lead_again(&container_link.addresses)?;
        self.remove_sets(container, &container_link)?;
        if !container_link.published.is_empty() {
            self.refresh_ports()?;
        }
        let addresses = container_link.addresses.iter().flat_map(Address::both);
        let targets = addresses.filter(|address| self.served.remove(address)).collect();
        self.stale.extend(StaleFlows { targets, ..StaleFlows::default() });
        Ok(())
    }

    /// Removes the routes to addresses that a running container no longer has, and the subnets that only it used.
    fn let_go(&mut self, former: &ContainerLink, kept: &[Address]) -> Result<()> {
        let gone =
            former.addresses.iter().filter(|entry| kept.iter().all(|other| other.address != entry.address));
        let gone: Vec<IpAddr> = gone.flat_map(Address::both).collect();
        if gone.is_empty() {
            return Ok(());
        }
        let routes: Vec<_> = gone.iter().map(|address| links::delete_route(former.index, *address)).collect();
        self.route.all(&routes, &[Errno::ESRCH, Errno::ENODEV])?;
        let targets = gone.into_iter().filter(|address| self.served.remove(address)).collect();
        self.stale.extend(StaleFlows { targets, ..StaleFlows::default() });
        let (mut batches, mut frames) = (Vec::new(), Vec::new());
        for table in &self.tables {
            let mut batch = Batch::new(table.name());
            let frame = self.frame_without(table, former);
            frame.difference(&table.frame, &mut batch);
            batches.push(batch);
            frames.push(frame);
        }
        Batch::commit_all(batches, &mut self.filter)?;
        for (table, frame) in self.tables.iter_mut().zip(frames) {
            table.frame = frame;
        }
        Ok(())
    }

    /// The table's frame without the subnets that only this container used.
    fn frame_without(&self, table: &OwnTable, container_link: &ContainerLink) -> Frame {
        let mut frame = table.frame.clone();
        // Before the first endpoint table nobody knows which subnets are still in use.
        if self.applied.is_some() {
            let wanted = self.frame(table.family).subnets;
            let own: Vec<Range> = container_link.ranges(table.family).collect();
            frame.subnets.retain(|range| wanted.contains(range) || !own.contains(range));
        }
        frame
    }

    /// Removes the container's elements from the nft sets, and the subnets that only it used.
    fn remove_sets(&mut self, container: &str, container_link: &ContainerLink) -> Result<()> {
        let (mut batches, mut frames) = (Vec::new(), Vec::new());
        for table in &self.tables {
            let mut batch = Batch::new(table.name());
            container_link.remove_elements(&mut batch);
            let frame = self.frame_without(table, container_link);
            frame.difference(&table.frame, &mut batch);
            batches.push(batch);
            frames.push(frame);
        }
        if let Err(error) = Batch::commit_all(batches, &mut self.filter) {
            tracing::warn!(%error, container, "the nft sets of addresses were changed by another program; filling them again");
            return self.refill();
        }
        for (table, frame) in self.tables.iter_mut().zip(frames) {
            table.frame = frame;
        }
        Ok(())
    }

    /// Removes what is left of containers that are neither running nor attached; returns their ids, as far as
    /// known.
    pub(crate) fn collect(&mut self, live: &BTreeSet<String>) -> Result<Vec<String>> {
        for container in self.containers.keys().cloned().collect::<Vec<_>>() {
            if !live.contains(&container) {
                self.unplug(&container)?;
            }
        }
        let names: BTreeSet<_> = live.iter().map(|container| links::link_name(container)).collect();
        for link in links::ours(&mut self.route)? {
            if !names.contains(&link.name) {
                self.remove_link(link.index)?;
            }
        }
        self.refill()?;
        let gone: Vec<_> = self.remembered()?.into_iter().filter(|id| !live.contains(id)).collect();
        for container in &gone {
            self.disremember(container)?;
        }
        Ok(gone)
    }

    /// Deletes a link; it is not an error if it is already gone.
    pub(crate) fn remove_link(&mut self, index: u32) -> Result<()> {
        self.route.all(&[links::delete(index)], &[Errno::ENODEV])
    }

    /// Every container that was attached and not detached, by this daemon or a previous one.
    pub(crate) fn remembered(&self) -> Result<Vec<String>> {
        let path = self.directory.join(super::REMEMBERED);
        let entries = match fs::read_dir(&path) {
            Ok(entries) => entries,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(source) => return Err(file("read", path, source)),
        };
        Ok(entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect())
    }

    /// Makes the sets of addresses contain exactly the attached containers.
    fn refill(&mut self) -> Result<()> {
        let mut batches = Vec::new();
        for table in &self.tables {
            let of_all = |elements: fn(&ContainerLink, Family) -> Vec<Element>| -> BTreeSet<Element> {
                self.containers
                    .values()
                    .flat_map(|container_link| elements(container_link, table.family))
                    .collect()
            };
            let mut batch = Batch::new(table.name());
            for (set, wanted) in [
                (&SOURCES, of_all(ContainerLink::sources)),
                (&OWN, of_all(ContainerLink::own)),
                (&EGRESS, of_all(ContainerLink::egress)),
            ] {
                let there = elements(&mut self.filter, table.name(), set)?;
                batch.remove(set, &there.difference(&wanted).cloned().collect::<Vec<_>>());
                batch.add(set, &wanted.difference(&there).cloned().collect::<Vec<_>>());
            }
            batches.push(batch);
        }
        Batch::commit_all(batches, &mut self.filter)
    }

    fn remember(&self, container: &str) -> Result<()> {
        let directory = self.directory.join(super::REMEMBERED);
        fs::create_dir_all(&directory).map_err(|source| file("make", directory.clone(), source))?;
        let path = directory.join(container);
        fs::write(&path, "").map_err(|source| file("write", path, source))
    }

    fn disremember(&self, container: &str) -> Result<()> {
        let path = self.directory.join(super::REMEMBERED).join(container);
        match fs::remove_file(&path) {
            Err(source) if source.kind() != std::io::ErrorKind::NotFound => Err(file("remove", path, source)),
            _ => Ok(()),
        }
    }
}

fn file(action: &'static str, path: PathBuf, source: std::io::Error) -> NetworkError {
    NetworkError::File { action, path: path.display().to_string(), source }
}
