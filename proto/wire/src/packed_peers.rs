//! Sends the peers of an endpoint table as packed bytes, in small messages before their update.
//!
//! A new leader tells every node of every other one. As messages of their own, peers would take half of its CPU
//! time then. And each stream keeps a buffer as large as its largest message.

use prost::bytes::{Buf, BufMut, TryGetError};
use skep_model::{NodeId, Peer, TunnelKey, limits};

use crate::{SessionUpdate, Wire, WireError, v1};

/// Maximum number of peers in one message.
const PART_PEERS: usize = 128;
const HAS_IPV6: u8 = 1;
const HAS_KEY: u8 = 2;
const VXLAN_IN_WIREGUARD: u8 = 4;
const FIELD: &str = "SessionMessage.packed_peers";

impl SessionUpdate {
    /// The messages for a node that takes packed peers. [`UpdateReader`] puts them together again.
    pub fn into_packed(mut self) -> Vec<v1::SessionMessage> {
        let peers = self.endpoints.as_mut().map(|table| std::mem::take(&mut table.peers)).unwrap_or_default();
        let part = |peers| v1::SessionMessage { packed_peers: pack(peers), ..v1::SessionMessage::default() };
        peers.chunks(PART_PEERS).map(part).chain([self.to_wire()]).collect()
    }
}

/// Reads the messages of one session, with or without packed peers.
#[derive(Debug, Default)]
pub struct UpdateReader {
    /// The peers of the next update.
    peers: Vec<Peer>,
}

impl UpdateReader {
    /// Takes the next message. Returns an update if the message completes one.
    ///
    /// # Errors
    /// If the message is not valid.
    pub fn read(&mut self, message: v1::SessionMessage) -> Result<Option<SessionUpdate>, WireError> {
        if !message.packed_peers.is_empty() {
            return self.unpack(&message.packed_peers).map(|()| None);
        }
        let mut update = SessionUpdate::from_wire(message)?;
        if !self.peers.is_empty() {
            let table =
                update.endpoints.as_mut().ok_or(WireError::Missing { field: "SessionMessage.endpoints" })?;
            table.peers = std::mem::take(&mut self.peers);
        }
        Ok(Some(update))
    }

    fn unpack(&mut self, mut bytes: &[u8]) -> Result<(), WireError> {
        let invalid = |value: &str| WireError::Value { field: FIELD, value: value.to_owned() };
        while !bytes.is_empty() {
            if self.peers.len() == usize::from(limits::PEER_NUMBER_MAX) {
                return Err(invalid("more nodes than a swarm has"));
            }
            self.peers.push(take_peer(&mut bytes).map_err(|_| invalid("cut off"))?);
        }
        Ok(())
    }
}

fn pack(peers: &[Peer]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(size_of_val(peers));
    for &Peer { node, number, address, key, ipv6, vxlan_in_wireguard } in peers {
        bytes.put_u128(node.value());
        bytes.put_u16(number);
        bytes.put_u32(address.to_bits());
        let flags = [(ipv6, HAS_IPV6), (key.is_some(), HAS_KEY), (vxlan_in_wireguard, VXLAN_IN_WIREGUARD)];
        bytes.put_u8(flags.into_iter().filter_map(|(is_set, bit)| is_set.then_some(bit)).sum());
        if let Some(key) = key {
            bytes.put_slice(&key.0);
        }
    }
    bytes
}

fn take_peer(bytes: &mut &[u8]) -> Result<Peer, TryGetError> {
    let node = NodeId::new(bytes.try_get_u128()?);
    let number = bytes.try_get_u16()?;
    let address = bytes.try_get_u32()?.into();
    let flags = bytes.try_get_u8()?;
    let mut key = (flags & HAS_KEY != 0).then_some(TunnelKey([0; 32]));
    if let Some(key) = &mut key {
        bytes.try_copy_to_slice(&mut key.0)?;
    }
    let (ipv6, vxlan_in_wireguard) = (flags & HAS_IPV6 != 0, flags & VXLAN_IN_WIREGUARD != 0);
    Ok(Peer { node, number, address, key, ipv6, vxlan_in_wireguard })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use skep_model::{EndpointTable, SessionId};

    use super::*;

    fn update(peers: Vec<Peer>) -> SessionUpdate {
        let message = v1::SessionMessage {
            session: SessionId::new(1).to_wire(),
            heartbeat_period: Some(limits::HEARTBEAT_PERIOD_DEFAULT.to_wire()),
            endpoints: Some(EndpointTable { peers, ..EndpointTable::default() }.to_wire()),
            ..v1::SessionMessage::default()
        };
        SessionUpdate::from_wire(message).unwrap()
    }

    fn read(messages: Vec<v1::SessionMessage>) -> Result<Vec<SessionUpdate>, WireError> {
        let mut reader = UpdateReader::default();
        messages.into_iter().filter_map(|message| reader.read(message).transpose()).collect()
    }

    fn peer() -> Peer {
        Peer {
            node: NodeId::new(7),
            number: 258,
            address: [10, 0, 0, 9].into(),
            key: Some(TunnelKey([5; 32])),
            ipv6: false,
            vxlan_in_wireguard: false,
        }
    }

    proptest! {
        #[test]
        fn updates_arrive_whole_in_both_forms(peers in prop::collection::vec(any::<Peer>(), 0..300)) {
            let (with, without) = (update(peers), update(Vec::new()));
            let messages = [with.clone().into_packed(), without.clone().into_packed(), vec![with.to_wire()]];
            prop_assert_eq!(read(messages.concat()).unwrap(), [with.clone(), without, with]);
        }
    }

    #[test]
    fn the_bytes_are_as_the_protocol_says() {
        assert_eq!(pack(&[peer()]), [&[0; 15][..], &[7, 1, 2, 10, 0, 0, 9, 2], &[5; 32]].concat());
    }

    #[test]
    fn peers_that_are_cut_off_too_many_or_without_a_table_are_refused() {
        let whole = update(vec![peer()]).into_packed();
        for length in 1..whole[0].packed_peers.len() {
            let mut cut = whole.clone();
            cut[0].packed_peers.truncate(length);
            assert!(read(cut).is_err(), "{length}");
        }
        let mut alone = whole;
        alone[1].endpoints = None;
        assert!(read(alone).is_err());
        let most = usize::from(limits::PEER_NUMBER_MAX);
        assert!(read(update(vec![peer(); most]).into_packed()).is_ok());
        assert!(read(update(vec![peer(); most + 1]).into_packed()).is_err());
    }
}
