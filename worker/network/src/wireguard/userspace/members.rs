//! The other nodes that encrypted packets are exchanged with, and the channels to them.

use std::collections::{BTreeMap, HashMap};
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use skep_model::TunnelKey;
use skep_model::limits::TUNNEL_KEY_FORMER_LIFE;

use super::channel::Channel;

use super::member::Member;
use super::messages::{Peer, Settings};
use crate::host::tunnel::Number;
use crate::wireguard::own_key::OwnKey;

/// Age of a session with newer keys at which channels with older keys are removed. By then their last packets
/// have arrived.
const SETTLED: Duration = Duration::from_secs(5);
/// Number of bits of a channel's number. WireGuard's indexes have 32 bits; each channel uses eight of them to
/// count its sessions.
const INDEX_BITS: u32 = 24;

/// The other nodes.
#[derive(Debug, Default)]
pub(super) struct Members {
    by_number: BTreeMap<Number, Member>,
    by_address: HashMap<Ipv4Addr, Number>,
    by_index: HashMap<u32, (Number, Arc<Channel>)>,
    last_index: u32,
    /// Our valid keys, the newest first.
    keys: Vec<OwnKey>,
}

impl Members {
    pub(super) fn get(&self, number: Number) -> Option<&Member> {
        self.by_number.get(&number)
    }

    /// The node with this address.
    pub(super) fn at(&self, address: Ipv4Addr) -> Option<(Number, &Member)> {
        let number = *self.by_address.get(&address)?;
        Some((number, self.by_number.get(&number)?))
    }

    /// The channel to this node that a WireGuard index refers to.
    pub(super) fn channel(&self, number: Number, index: u32) -> Option<&Channel> {
        let (owner, channel) = self.by_index.get(&(index >> (u32::BITS - INDEX_BITS)))?;
        (*owner == number).then_some(&**channel)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Number, &Member)> {
        self.by_number.iter().map(|(number, member)| (*number, member))
    }

    /// Our newest key.
    pub(super) fn present(&self) -> Option<TunnelKey> {
        self.keys.first().map(|key| key.public)
    }

    /// Updates the nodes to match the settings. Existing channels are kept, including those for a node's previous
    /// key until [`Self::trim`] removes them.
    pub(super) fn follow(&mut self, settings: &Settings) {
        self.keys = settings.secrets.iter().map(|secret| OwnKey::new(*secret, 0)).collect();
        let mut before = std::mem::take(&mut self.by_number);
        for peer in &settings.peers {
            let member = self.member(peer, before.remove(&peer.number), settings.known_key.map(TunnelKey));
            self.by_number.extend(member.map(|member| (peer.number, member)));
        }
        self.index();
    }

    /// Removes channels with old keys: those with our invalid keys, and those with a node's previous key once
    /// there is a session with its present key, or after a long time.
    pub(super) fn trim(&mut self) {
        for member in self.by_number.values_mut() {
            let counts = |key: TunnelKey| self.keys.iter().any(|own| own.public == key);
            let present = member.channels.iter().any(|it| it.theirs == member.key && it.is_settled(SETTLED));
            let over = present || member.since.elapsed() >= TUNNEL_KEY_FORMER_LIFE;
            member.channels.retain(|it| counts(it.own) && (it.theirs == member.key || !over));
        }
        self.index();
    }

    /// Whether every node has a session with our newest key.
    pub(super) fn all_know_present(&self) -> bool {
        let key = self.present();
        let knows =
            |member: &Member| member.channels.iter().any(|it| Some(it.own) == key && it.is_settled(SETTLED));
        self.by_number.values().all(knows)
    }

    /// None if we have no key.
    fn member(&mut self, peer: &Peer, before: Option<Member>, known: Option<TunnelKey>) -> Option<Member> {
        let key = TunnelKey(peer.key);
        let since = before.as_ref().filter(|it| it.key == key).map_or_else(Instant::now, |it| it.since);
        let there = before.map(|member| member.channels).unwrap_or_default();
        let channel = |own: &OwnKey| {
            let same = there.iter().find(|it| it.own == own.public && it.theirs == key);
            same.cloned().unwrap_or_else(|| {
                self.last_index = (self.last_index + 1) % (1 << INDEX_BITS);
                Arc::new(Channel::new(own, key, self.last_index))
            })
        };
        let mut channels: Vec<_> = self.keys.iter().map(channel).collect();
        // Peers do not answer with a key they have not learned, so the key that they know is used.
        let active = Arc::clone(channels.iter().find(|it| Some(it.own) == known).or(channels.first())?);
        channels.extend(there.into_iter().filter(|it| it.theirs != key && it.is_connected()));
        Some(Member { address: peer.address, key, since, channels, active })
    }

    fn index(&mut self) {
        self.by_address = self.by_number.iter().map(|(number, member)| (member.address, *number)).collect();
        let channels = self.by_number.iter().flat_map(|(number, member)| {
            member.channels.iter().map(|channel| (channel.index, (*number, Arc::clone(channel))))
        });
        self.by_index = channels.collect();
    }
}
