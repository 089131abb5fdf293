//! The sources from which we hear of other programs' changes.

use std::collections::BTreeSet;
use std::ffi::CStr;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::fs::inotify::{self, CreateFlags, WatchFlags};

use super::change::Change;
use crate::Result;
use crate::firewall::{LOCK_DIRECTORY, LOCK_NAME, ZONE_DIRECTORY};
use crate::kernel::netlink::NetlinkSocket;

/// `RTNLGRP_*` of linux/rtnetlink.h: links, neighbours; IPv4 addresses, routes and rules; the same of IPv6; the
/// settings of both.
const ROUTING_GROUPS: [u32; 10] = [1, 3, 5, 7, 8, 9, 11, 19, 24, 25];
/// `NFNLGRP_NFTABLES` of linux/netfilter/nfnetlink.h.
const NFTABLES_GROUP: u32 = 7;

/// Sockets that receive the kernel's announcements in one network namespace.
#[derive(Debug)]
pub(super) struct Announcements {
    routing: NetlinkSocket,
    nftables: NetlinkSocket,
    /// Reports the use of iptables-legacy's lock, and edits of firewalld's zones. None if the host has no inotify instance left.
    files: Option<OwnedFd>,
    /// The watch of the zones' directory.
    zones: Option<i32>,
}

impl Announcements {
    /// Changes that were made through the sockets with these ports are not announced.
    pub(super) fn open([own_routing, own_nftables]: [u32; 2]) -> Result<Self> {
        let (routing, nftables) = (NetlinkSocket::route()?, NetlinkSocket::netfilter()?);
        routing.subscribe(&ROUTING_GROUPS, own_routing)?;
        nftables.subscribe(&[NFTABLES_GROUP], own_nftables)?;
        let files = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK)
            .and_then(|watch| inotify::add_watch(&watch, LOCK_DIRECTORY, WatchFlags::CLOSE).map(|_| watch))
            .inspect_err(|error| tracing::debug!(%error, "changes of iptables-legacy are noticed late"));
        Ok(Self { routing, nftables, files: files.ok(), zones: None })
    }

    /// Also announces edits of firewalld's zones, if it is installed by now.
    pub(super) fn watch_zones(&mut self) {
        let edits = WatchFlags::CLOSE_WRITE | WatchFlags::CREATE | WatchFlags::DELETE | WatchFlags::MOVE;
        self.zones =
            self.files.as_ref().and_then(|files| inotify::add_watch(files, ZONE_DIRECTORY, edits).ok());
    }

    /// One of them is readable when [`Self::take`] has something.
    pub(super) fn descriptors(&self) -> impl Iterator<Item = BorrowedFd<'_>> {
        [self.routing.as_fd(), self.nftables.as_fd()].into_iter().chain(self.files.iter().map(AsFd::as_fd))
    }

    /// The changes that were announced since the last call. Does not wait.
    pub(super) fn take(&mut self) -> BTreeSet<Change> {
        let mut changes = BTreeSet::new();
        if !self.routing.announcements(|message| changes.extend(Change::of_routing(message))) {
            changes.insert(Change::Network);
        }
        if !self.nftables.announcements(|message| changes.extend(Change::of_nftables(message))) {
            changes.extend([Change::Network, Change::Firewall]);
        }
        if let Some(watch) = &self.files {
            let mut buffer = [MaybeUninit::uninit(); 1024];
            let mut events = inotify::Reader::new(watch, &mut buffer);
            while let Ok(event) = events.next() {
                let is_relevant = match event.file_name().map(CStr::to_bytes) {
                    // Some events were lost.
                    None => true,
                    // Our own temporary file must not count, or a write that fails would be repeated without a pause.
                    Some(name) if Some(event.wd()) == self.zones => name.ends_with(b".xml"),
                    Some(name) => name == LOCK_NAME.as_bytes(),
                };
                if is_relevant {
                    changes.insert(Change::Firewall);
                }
            }
        }
        changes
    }
}
