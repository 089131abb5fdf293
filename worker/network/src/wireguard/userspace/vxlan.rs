//! The envelope of a frame inside WireGuard, as the kernel's VXLAN link writes and reads it (RFC 7348).

use super::offload::checksum;
use crate::host::tunnel::{Number, VNI};
use crate::wireguard::INNER_PORT;

const IP: usize = 20;
const UDP: usize = 8;
/// Length of the headers of IP, UDP and VXLAN.
pub(super) const ENVELOPE: usize = IP + UDP + 8;
const VERSION_AND_LENGTH: u8 = 0x45;
const PROTOCOL_UDP: u8 = 17;

/// Writes the envelope into the first bytes, which are followed by a frame. None if the frame is too long.
pub(super) fn wrap(packet: &mut [u8], from: Number, to: Number) -> Option<&[u8]> {
    let length = u16::try_from(packet.len()).ok()?;
    let header = packet.first_chunk_mut::<ENVELOPE>()?;
    // Not to be fragmented, 64 hops, and no checksum in UDP.
    header[..12].copy_from_slice(&[VERSION_AND_LENGTH, 0, 0, 0, 0, 0, 0x40, 0, 64, PROTOCOL_UDP, 0, 0]);
    header[2..4].copy_from_slice(&length.to_be_bytes());
    header[12..16].copy_from_slice(&from.hop().octets());
    header[16..IP].copy_from_slice(&to.hop().octets());
    let sum = checksum(&header[..IP], 0);
    header[10..12].copy_from_slice(&sum.to_be_bytes());
    let udp = [INNER_PORT, INNER_PORT, length - IP as u16, 0].map(u16::to_be_bytes);
    header[IP..IP + UDP].copy_from_slice(udp.as_flattened());
    header[IP + UDP..].copy_from_slice(&vxlan_header());
    Some(packet)
}

/// The frame in a packet; none if the packet is not such an envelope between these nodes.
pub(super) fn unwrap(packet: &[u8], from: Number, to: Number) -> Option<&[u8]> {
    let (header, frame) = packet.split_first_chunk::<ENVELOPE>()?;
    let is_ours = (header[0], header[9]) == (VERSION_AND_LENGTH, PROTOCOL_UDP)
        && header[12..16] == from.hop().octets()
        && header[16..IP] == to.hop().octets()
        && header[IP + 2..IP + 4] == INNER_PORT.to_be_bytes()
        && header[IP + UDP..] == vxlan_header();
    is_ours.then_some(frame)
}

fn vxlan_header() -> [u8; 8] {
    let [_, high, middle, low] = VNI.to_be_bytes();
    [0x08, 0, 0, 0, high, middle, low, 0]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_envelope_between_the_two_nodes_is_opened() {
        let [one, two, three] = [1, 2, 3].map(|number| Number::new(number).unwrap());
        let mut bytes = [&[0; ENVELOPE][..], b"frame"].concat();
        let packet = wrap(&mut bytes, one, two).unwrap();
        assert_eq!(checksum(&packet[..IP], 0), 0);
        assert_eq!(unwrap(packet, one, two), Some(&b"frame"[..]));
        assert_eq!((unwrap(packet, three, two), unwrap(packet, one, three)), (None, None));
        assert!((0..ENVELOPE).all(|length| unwrap(&packet[..length], one, two).is_none()));
        assert!(wrap(&mut vec![0; 65_536], one, two).is_none());
    }
}
