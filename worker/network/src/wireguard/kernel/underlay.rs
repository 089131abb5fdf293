//! The network namespace of the WireGuard link. The store of descriptors keeps it while no daemon runs.

use std::fs::File;
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, OwnedFd};

use nix::errno::Errno;
use nix::sched::{CloneFlags, setns, unshare};

use crate::host::links;
use crate::host::tunnel::{IFNAME, INFO_KIND, LINKINFO, Number};
use crate::kernel::netlink::{Message, NetlinkSocket, rtm};
use crate::{DescriptorStore, NetworkError, Result};

/// The name of the WireGuard link.
pub(super) const LINK: &str = "wg0";
/// `IFLA_NET_NS_FD`: the namespace that a new link goes to.
const NAMESPACE: u16 = 28;
/// Its name in the store.
const HELD: &str = "wireguard";
const OWN_NAMESPACE: &str = "/proc/thread-self/ns/net";

/// The namespace, with its WireGuard link.
#[derive(Debug)]
pub(crate) struct Underlay {
    namespace: OwnedFd,
    route: NetlinkSocket,
    pub(super) generic: NetlinkSocket,
}

impl Underlay {
    /// Takes over that of a previous daemon, or creates it.
    pub(super) fn open(store: &dyn DescriptorStore, host: &mut NetlinkSocket) -> Result<Self> {
        let mut underlay = Self::enter(held(store))?;
        underlay.hold(store);
        if links::find(&mut underlay.route, LINK)?.is_none() {
            let header = links::link_header(0, 0, 0);
            let mut message = Message::new(rtm::NEW_LINK, links::CREATE, &header, "make a WireGuard link");
            message.text(IFNAME, LINK).ne32(NAMESPACE, underlay.namespace.as_raw_fd().cast_unsigned());
            message.nest(LINKINFO, |info| {
                info.text(INFO_KIND, "wireguard");
            });
            host.all(&[message], &[])?;
        }
        Ok(underlay)
    }

    /// Lets it outlive the daemon.
    pub(super) fn hold(&self, store: &dyn DescriptorStore) {
        if let Ok(namespace) = self.namespace.try_clone() {
            store.hold(HELD, vec![namespace]);
        }
    }

    /// Removes the one in the store, if there is one. The port is free at once; the VXLAN link goes a moment later.
    pub(super) fn remove(store: &dyn DescriptorStore) -> Result<()> {
        let Some(namespace) = held(store) else { return Ok(()) };
        let mut route = Self::enter(Some(namespace))?.route;
        let link = links::find(&mut route, LINK)?;
        route.all(link.map(links::delete).as_slice(), &[Errno::ENODEV])?;
        store.drop_held(HELD);
        Ok(())
    }

    /// Creates a link in the calling thread's namespace, with its socket in this one.
    pub(crate) fn make_on_host(&mut self, mut link: Message) -> Result<()> {
        let host = File::open(OWN_NAMESPACE).map_err(|source| NetworkError::Namespace { source })?;
        link.ne32(NAMESPACE, host.as_raw_fd().cast_unsigned());
        self.route.all(&[link], &[])
    }

    /// Gives the link this node's address, brings it up and leads everything into it.
    pub(super) fn configure(&mut self, number: Number, former: Option<Number>, mtu: u32) -> Result<()> {
        let missing = || NetworkError::Answer { action: format!("find the link {LINK}") };
        let index = links::find(&mut self.route, LINK)?.ok_or_else(missing)?;
        if let Some(former) = former.filter(|former| *former != number) {
            self.route.each(&[links::delete_address(index, former.hop().into())])?;
        }
        let all =
            links::Route { destination: Ipv4Addr::UNSPECIFIED.into(), bits: 0, gateway: None, source: None };
        let address = links::address(index, number.hop());
        self.route
            .all(&[links::set_mtu(index, mtu), address, links::up(index), links::route(index, &all)], &[])
    }

    /// Opens sockets in the namespace, or in a new one, on a thread that does nothing else afterwards.
    fn enter(namespace: Option<OwnedFd>) -> Result<Self> {
        let enter = || {
            let entered = namespace.map_or_else(
                || unshare(CloneFlags::CLONE_NEWNET),
                |known| setns(known, CloneFlags::CLONE_NEWNET),
            );
            entered.map_err(|errno| NetworkError::Namespace { source: errno.into() })?;
            let namespace =
                File::open(OWN_NAMESPACE).map_err(|source| NetworkError::Namespace { source })?.into();
            Ok(Self { namespace, route: NetlinkSocket::route()?, generic: NetlinkSocket::generic()? })
        };
        let entered = std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().name("skep-netns".into()).spawn_scoped(scope, enter)?;
            thread.join().map_err(|_| io::Error::other("its thread ended early"))
        });
        entered.map_err(|source| NetworkError::Namespace { source })?
    }
}

fn held(store: &dyn DescriptorStore) -> Option<OwnedFd> {
    store.take(HELD)?.pop()
}
