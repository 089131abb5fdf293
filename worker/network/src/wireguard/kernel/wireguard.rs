//! The messages of the kernel's WireGuard (linux/wireguard.h), over generic netlink.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};

use skep_model::TunnelKey;

use super::underlay::LINK;
use crate::Result;
use crate::host::tunnel::Number;
use crate::kernel::netlink::{Message, NetlinkSocket, attributes, first_attribute};
use crate::wireguard::KEEPALIVE_SECONDS;
use crate::wireguard::own_key::OwnKey;

// `GENL_ID_CTRL`, `CTRL_CMD_GETFAMILY` and `CTRL_ATTR_FAMILY_*` of linux/genetlink.h.
const CONTROLLER: u16 = 0x10;
const GET_FAMILY: u8 = 3;
const FAMILY_ID: u16 = 1;
const FAMILY_NAME: u16 = 2;
// `WG_CMD_*`, `WGDEVICE_A_*`, `WGPEER_A_*` and `WGALLOWEDIP_A_*`.
const GET: u8 = 0;
const SET: u8 = 1;
const DEVICE_NAME: u16 = 2;
const DEVICE_SECRET: u16 = 3;
const DEVICE_KEY: u16 = 4;
const DEVICE_FLAGS: u16 = 5;
const DEVICE_PORT: u16 = 6;
const DEVICE_PEERS: u16 = 8;
const PEER_KEY: u16 = 1;
const PEER_FLAGS: u16 = 3;
const PEER_ENDPOINT: u16 = 4;
const PEER_KEEPALIVE: u16 = 5;
const PEER_HANDSHAKE: u16 = 6;
const PEER_ALLOWED: u16 = 9;
const ALLOWED_FAMILY: u16 = 1;
const ALLOWED_ADDRESS: u16 = 2;
const ALLOWED_BITS: u16 = 3;
const REPLACE_PEERS: u32 = 1;
const REMOVE_ME: u32 = 1;
const REPLACE_ALLOWED: u32 = 2;
const AF_INET: [u8; 2] = 2_u16.to_ne_bytes();
/// An attribute, and so a list of peers, has at most 64 KiB.
const PEERS_AT_ONCE: usize = 256;

/// The number under which this kernel takes WireGuard's messages.
#[derive(Clone, Copy, Debug)]
pub(super) struct WireGuard(u16);

/// The link's settings in the kernel.
#[derive(Debug, Default)]
pub(super) struct Settings {
    pub(super) key: Option<TunnelKey>,
    pub(super) peers: BTreeMap<[u8; 32], KnownPeer>,
}

/// A peer in the kernel.
#[derive(Clone, Copy, Debug)]
pub(super) struct KnownPeer {
    /// The node whose address inside the tunnel is its only allowed one.
    pub(super) number: Option<Number>,
    /// Where its last packet came from, or else what it was given.
    pub(super) endpoint: Option<SocketAddrV4>,
    /// The time of the last handshake in seconds since 1970; 0 for none.
    pub(super) handshake: u64,
}

/// A change of the peer with a key.
#[derive(Clone, Copy, Debug)]
pub(super) enum PeerChange {
    Remove([u8; 32]),
    /// Creates or changes it. A new peer is asked for a handshake at once.
    Set([u8; 32], Number, SocketAddrV4),
}

impl WireGuard {
    /// Loads the module if needed. None if the kernel has no WireGuard.
    pub(super) fn find() -> Result<Option<Self>> {
        let mut message = Message::new(CONTROLLER, 0, &[GET_FAMILY, 1, 0, 0], "find WireGuard");
        message.text(FAMILY_NAME, "wireguard");
        let answers = NetlinkSocket::generic()?.ask(message).unwrap_or_default();
        let id = answers.first().and_then(|body| first_attribute(body.get(4..)?, FAMILY_ID)?.try_into().ok());
        Ok(id.map(|id| Self(u16::from_ne_bytes(id))))
    }

    pub(super) fn read(self, socket: &mut NetlinkSocket) -> Result<Settings> {
        let mut settings = Settings::default();
        socket.dump_each(self.message(GET, "read the settings of WireGuard"), |body| {
            let device = body.get(4..).unwrap_or_default();
            let key = first_attribute(device, DEVICE_KEY).and_then(|key| key.try_into().ok());
            settings.key = settings.key.or(key.map(TunnelKey));
            let peers = attributes(first_attribute(device, DEVICE_PEERS).unwrap_or_default());
            for (key, peer) in peers.filter_map(|(_, peer)| read_peer(peer)) {
                // A peer that did not fit into one message is continued in the next, with its allowed addresses only.
                let known = settings.peers.entry(key).or_insert(peer);
                known.number = known.number.or(peer.number);
            }
        })?;
        Ok(settings)
    }

    /// Sets the port. With a key, also sets that and removes all peers.
    pub(super) fn set_device(self, port: u16, key: Option<&OwnKey>) -> Message {
        let mut message = self.message(SET, "set the port and key of WireGuard");
        message.bytes(DEVICE_PORT, &port.to_ne_bytes());
        if let Some(key) = key {
            message.bytes(DEVICE_SECRET, key.secret().as_bytes()).ne32(DEVICE_FLAGS, REPLACE_PEERS);
        }
        message
    }

    /// Makes the changes, in order.
    pub(super) fn change_peers(self, socket: &mut NetlinkSocket, changes: &[PeerChange]) -> Result<()> {
        let some = |changes: &[PeerChange]| {
            let mut message = self.message(SET, "change the peers of WireGuard");
            message.nest(DEVICE_PEERS, |list| {
                for change in changes {
                    list.nest(0, |peer| write_peer(peer, *change));
                }
            });
            message
        };
        socket.all(&changes.chunks(PEERS_AT_ONCE).map(some).collect::<Vec<_>>(), &[])
    }

    fn message(self, command: u8, action: &str) -> Message {
        let mut message = Message::new(self.0, 0, &[command, 1, 0, 0], action);
        message.text(DEVICE_NAME, LINK);
        message
    }
}

fn write_peer(peer: &mut Message, change: PeerChange) {
    match change {
        PeerChange::Remove(key) => peer.bytes(PEER_KEY, &key).ne32(PEER_FLAGS, REMOVE_ME),
        PeerChange::Set(key, number, at) => {
            // `struct sockaddr_in`.
            let endpoint = [&AF_INET[..], &at.port().to_be_bytes(), &at.ip().octets(), &[0; 8]].concat();
            peer.bytes(PEER_KEY, &key).ne32(PEER_FLAGS, REPLACE_ALLOWED).bytes(PEER_ENDPOINT, &endpoint);
            peer.bytes(PEER_KEEPALIVE, &KEEPALIVE_SECONDS.to_ne_bytes()).nest(PEER_ALLOWED, |list| {
                list.nest(0, |one| {
                    one.bytes(ALLOWED_FAMILY, &AF_INET).address(ALLOWED_ADDRESS, number.hop());
                    one.bytes(ALLOWED_BITS, &[32]);
                });
            })
        }
    };
}

fn read_peer(peer: &[u8]) -> Option<([u8; 32], KnownPeer)> {
    let endpoint = first_attribute(peer, PEER_ENDPOINT).and_then(|bytes| {
        let [high, low, address @ ..] = *bytes.strip_prefix(&AF_INET)?.first_chunk::<6>()?;
        Some(SocketAddrV4::new(address.into(), u16::from_be_bytes([high, low])))
    });
    let number = first_attribute(peer, PEER_ALLOWED).and_then(|list| {
        let address: [u8; 4] =
            first_attribute(attributes(list).next()?.1, ALLOWED_ADDRESS)?.try_into().ok()?;
        Number::of_hop(Ipv4Addr::from(address))
    });
    let seconds = first_attribute(peer, PEER_HANDSHAKE).and_then(<[u8]>::first_chunk);
    let handshake = seconds.map_or(0, |seconds| u64::from_ne_bytes(*seconds));
    Some((first_attribute(peer, PEER_KEY)?.try_into().ok()?, KnownPeer { number, endpoint, handshake }))
}
