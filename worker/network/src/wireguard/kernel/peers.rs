//! Keeps the key and the peers of the kernel's WireGuard as planned.

use std::collections::BTreeSet;
use std::net::SocketAddrV4;
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::errno::Errno;

use super::Underlay;
use super::wireguard::{PeerChange, WireGuard};
use crate::host::tunnel::Number;
use crate::kernel::netlink::NetlinkSocket;
use crate::wireguard::keys::now;
use crate::wireguard::own_key::OwnKey;
use crate::wireguard::{SealPeer, SealPlan};
use crate::{DescriptorStore, NetworkError, Result, SealedPeer, TunnelReport};

/// Two nodes hear of each other at the same time. If their handshakes cross, both fail, and the kernel would wait five
/// seconds. So the node with the lower number begins again after this time.
const SECOND_TRY: Duration = Duration::from_millis(400);
/// How long a session lasts (WireGuard's REJECT_AFTER_TIME).
const SESSION_SECONDS: u64 = 180;

/// The kernel's WireGuard. Dropping this leaves it working.
#[derive(Debug)]
pub(in crate::wireguard) struct Kernel {
    pub(in crate::wireguard) underlay: Underlay,
    store: Arc<dyn DescriptorStore>,
    wireguard: WireGuard,
    number: Option<Number>,
    /// The new peers that may need a second try, and its time.
    second_try: Option<(Instant, BTreeSet<Number>)>,
}

impl Kernel {
    /// Takes over that of a previous daemon, or sets it up. None if the kernel has no WireGuard.
    pub(in crate::wireguard) fn open(
        store: &Arc<dyn DescriptorStore>,
        host: &mut NetlinkSocket,
    ) -> Result<Option<Self>> {
        let Some(wireguard) = WireGuard::find()? else { return Ok(None) };
        let (underlay, store) = (Underlay::open(&**store, host)?, Arc::clone(store));
        Ok(Some(Self { underlay, store, wireguard, number: None, second_try: None }))
    }

    /// Removes what this or a previous daemon has set up, if anything.
    pub(in crate::wireguard) fn remove(store: &dyn DescriptorStore) -> Result<()> {
        Underlay::remove(store)
    }

    /// Changes only what differs, so that sessions go on.
    pub(in crate::wireguard) fn follow(&mut self, plan: &SealPlan, key: &OwnKey) -> Result<()> {
        let mut known = self.wireguard.read(&mut self.underlay.generic)?;
        let new_key = (known.key != Some(key.public)).then_some(key);
        if new_key.is_some() {
            known.peers.clear();
        }
        let device = self.wireguard.set_device(plan.outer.port, new_key);
        let ready = self.underlay.generic.all(&[device], &[]);
        // The port is bound when the link goes up.
        let ready = ready.and_then(|()| self.underlay.configure(plan.number, self.number, plan.mtu));
        ready.map_err(|error| match error {
            NetworkError::Refused { source: source @ Errno::EADDRINUSE, .. } => NetworkError::Sealed {
                at: SocketAddrV4::new(plan.outer.address, plan.outer.port),
                source: source.into(),
            },
            other => other,
        })?;
        self.number = Some(plan.number);
        let mut changes = Vec::new();
        for (number, peer) in &plan.peers {
            let endpoint = SocketAddrV4::new(peer.address, plan.outer.port);
            let there = known.peers.remove(&peer.key.0);
            if there.is_none_or(|there| (there.number, there.endpoint) != (Some(*number), Some(endpoint))) {
                changes.push(PeerChange::Set(peer.key.0, *number, endpoint));
            }
            if there.is_none() && plan.number < *number {
                let (time, numbers) =
                    self.second_try.get_or_insert_with(|| (Instant::now(), BTreeSet::new()));
                *time = Instant::now() + SECOND_TRY;
                numbers.insert(*number);
            }
        }
        changes.extend(known.peers.into_keys().map(PeerChange::Remove));
        self.wireguard.change_peers(&mut self.underlay.generic, &changes)
    }

    /// When [`Self::tend`] has something to do.
    pub(in crate::wireguard) fn due(&self) -> Option<Instant> {
        self.second_try.as_ref().map(|(time, _)| *time)
    }

    /// Begins again with the new peers that have no session.
    pub(in crate::wireguard) fn tend(&mut self, plan: &SealPlan) -> Result<()> {
        // The keeper may have been replaced.
        self.underlay.hold(&*self.store);
        let Some((_, numbers)) = self.second_try.take_if(|(time, _)| *time <= Instant::now()) else {
            return Ok(());
        };
        let known = self.wireguard.read(&mut self.underlay.generic)?.peers;
        let mut changes = Vec::new();
        for (number, peer) in plan.peers.iter().filter(|(number, _)| numbers.contains(number)) {
            if known.get(&peer.key.0).is_some_and(|there| there.handshake == 0) {
                let endpoint = SocketAddrV4::new(peer.address, plan.outer.port);
                changes
                    .extend([PeerChange::Remove(peer.key.0), PeerChange::Set(peer.key.0, *number, endpoint)]);
            }
        }
        self.wireguard.change_peers(&mut self.underlay.generic, &changes)
    }

    /// `present` is this node's newest key.
    pub(in crate::wireguard) fn report(
        &mut self,
        plan: &SealPlan,
        present: skep_model::TunnelKey,
    ) -> TunnelReport {
        let known = self.wireguard.read(&mut self.underlay.generic).unwrap_or_default();
        let peer = |(number, peer): (&Number, &SealPeer)| {
            let connected = known.peers.get(&peer.key.0)?.handshake + SESSION_SECONDS > now();
            let newest = connected && known.key == Some(present);
            Some(SealedPeer { number: number.value(), address: peer.address, connected, newest })
        };
        TunnelReport {
            in_kernel: true,
            sealed: plan.peers.iter().filter_map(peer).collect(),
            ..TunnelReport::default()
        }
    }
}
