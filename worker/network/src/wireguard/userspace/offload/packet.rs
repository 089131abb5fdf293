//! The fields of IP and TCP headers that splitting and joining change.

use super::checksum;

pub(super) const TCP: u8 = 6;
// Offsets in a TCP header, and its flags.
pub(super) const SEQUENCE: usize = 4;
pub(super) const FLAGS: usize = 13;
pub(super) const TCP_CHECKSUM: usize = 16;
pub(super) const FIN: u8 = 0x01;
pub(super) const PSH: u8 = 0x08;
pub(super) const ACK: u8 = 0x10;
pub(super) const CWR: u8 = 0x80;
/// Length of an IPv6 header.
pub(super) const IPV6_HEADER: usize = 40;

/// The length of the TCP header at the start of these bytes; none if it is not whole.
pub(super) fn tcp_header(bytes: &[u8]) -> Option<usize> {
    Some(usize::from(bytes.get(12)? >> 4) * 4).filter(|length| (20..=bytes.len()).contains(length))
}

pub(super) fn sequence(tcp: &[u8]) -> Option<u32> {
    Some(u32::from_be_bytes(*tcp.get(SEQUENCE..)?.first_chunk()?))
}

pub(super) fn put(bytes: &mut [u8], at: usize, value: u16) -> Option<()> {
    *bytes.get_mut(at..)?.first_chunk_mut()? = value.to_be_bytes();
    Some(())
}

/// Writes a packet's length into its IP header, and in IPv4 the header's checksum.
pub(super) fn set_length(packet: &mut [u8]) -> Option<()> {
    let (first, length) = (*packet.first()?, packet.len());
    if first >> 4 == 6 {
        return put(packet, 4, u16::try_from(length.checked_sub(IPV6_HEADER)?).ok()?);
    }
    put(packet, 2, u16::try_from(length).ok()?)?;
    put(packet, 10, 0)?;
    put(packet, 10, checksum(packet.get(..usize::from(first & 15) * 4)?, 0))
}
