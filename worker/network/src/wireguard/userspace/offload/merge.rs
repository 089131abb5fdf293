//! Joins received TCP segments that follow each other, so that the kernel takes them at once.
//!
//! Their checksums are not verified, as by the kernel's own WireGuard: what was decrypted is what was sent.

use super::checksum;
use super::header::{HEADER, Header};
use super::packet::{
    ACK, FLAGS, IPV6_HEADER, PSH, SEQUENCE, TCP, TCP_CHECKSUM, put, sequence, set_length, tcp_header,
};
use crate::wireguard::userspace::encrypt::ETHERNET;

/// Where the packet begins in what is written to the link.
const PACKET: usize = HEADER + ETHERNET;

/// The frame that waits for further segments.
#[derive(Debug, Default)]
pub(in crate::wireguard::userspace) struct Merger {
    /// Empty if none waits.
    bytes: Vec<u8>,
    /// That of its first packet, if others may be joined to that.
    first: Option<Segment>,
}

/// The lengths of the parts of a TCP packet.
#[derive(Clone, Copy, Debug)]
struct Segment {
    ip: usize,
    /// Those of IP and TCP.
    headers: usize,
    payload: usize,
}

impl Merger {
    /// Adds a packet. If it does not continue the waiting frame, that goes to `write` first.
    pub(in crate::wireguard::userspace) fn push(
        &mut self,
        ethernet: &[u8; ETHERNET],
        packet: &[u8],
        write: impl FnOnce(&[u8]),
    ) {
        let segment = Segment::of(packet);
        if let Some(next) = segment.filter(|next| self.is_continued(ethernet, packet, *next)) {
            self.bytes[PACKET + next.ip + FLAGS] = packet[next.ip + FLAGS];
            self.bytes.extend_from_slice(&packet[next.headers..]);
            return;
        }
        self.flush(write);
        for part in [&[0; HEADER][..], ethernet, packet] {
            self.bytes.extend_from_slice(part);
        }
        self.first = segment;
    }

    /// Passes the waiting frame to `write`, if there is one.
    pub(in crate::wireguard::userspace) fn flush(&mut self, write: impl FnOnce(&[u8])) {
        let joined =
            self.first.take().filter(|first| self.bytes.len() > PACKET + first.headers + first.payload);
        if !self.bytes.is_empty() && joined.is_none_or(|first| self.finish(first).is_some()) {
            write(&self.bytes);
        }
        self.bytes.clear();
    }

    fn is_continued(&self, ethernet: &[u8], packet: &[u8], next: Segment) -> bool {
        let Some(first) = self.first.filter(|first| (first.ip, first.headers) == (next.ip, next.headers))
        else {
            return false;
        };
        let (own, tcp) = (&self.bytes[PACKET..], first.ip);
        let payload = own.len() - first.headers;
        // All but lengths, ids, sequence numbers, flags and checksums must be the same.
        let [version, addresses] = if tcp == IPV6_HEADER { [0..4, 6..tcp] } else { [0..2, 12..tcp] };
        let (ports, acknowledged) = (tcp..tcp + SEQUENCE, tcp + 8..tcp + FLAGS);
        let (window, options) = (tcp + 14..tcp + TCP_CHECKSUM, tcp + 18..first.headers);
        let same = [version, 6..10, addresses, ports, acknowledged, window, options];
        next.payload <= first.payload
            && payload.is_multiple_of(first.payload)
            && own.len() + next.payload <= usize::from(u16::MAX)
            && own[tcp + FLAGS] == ACK
            && sequence(&own[tcp..]).map(|number| number.wrapping_add(payload as u32))
                == sequence(&packet[tcp..])
            && self.bytes[HEADER..PACKET] == *ethernet
            && same.into_iter().all(|part| own[part.clone()] == packet[part])
    }

    /// Makes the headers those of the joined packet.
    fn finish(&mut self, first: Segment) -> Option<()> {
        let (front, packet) = self.bytes.split_at_mut_checked(PACKET)?;
        set_length(packet)?;
        let is_ipv6 = first.ip == IPV6_HEADER;
        let addresses = packet.get(if is_ipv6 { 8 } else { 12 }..first.ip)?;
        let pseudo_header =
            !checksum(addresses, u32::from(TCP) + u32::try_from(packet.len() - first.ip).ok()?);
        put(packet, first.ip + TCP_CHECKSUM, pseudo_header)?;
        let [start, offset, headers, segment] =
            [ETHERNET + first.ip, TCP_CHECKSUM, ETHERNET + first.headers, first.payload]
                .map(|number| number as u16);
        *front.first_chunk_mut()? =
            Header { checksum: Some((start, offset)), segment }.write(is_ipv6, headers);
        Some(())
    }
}

impl Segment {
    /// None unless the packet is plain TCP data that must not be fragmented.
    fn of(packet: &[u8]) -> Option<Self> {
        let (ip, length) = match *packet {
            [0x45, _, high, low, _, _, 0x40, 0, _, TCP, ..] => {
                (20, usize::from(u16::from_be_bytes([high, low])))
            }
            [0x60..=0x6f, _, _, _, high, low, TCP, ..] => {
                (IPV6_HEADER, IPV6_HEADER + usize::from(u16::from_be_bytes([high, low])))
            }
            _ => return None,
        };
        let headers = ip + tcp_header(packet.get(ip..)?)?;
        let is_data = length == packet.len() && length > headers && packet[ip + FLAGS] & !PSH == ACK;
        is_data.then(|| Self { ip, headers, payload: length - headers })
    }
}
