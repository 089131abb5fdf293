//! TCP segmentation offload on the TAP link. The kernel spends most of its time per packet, so both directions of the
//! link carry TCP in packets of up to 64 KiB. Between the nodes they travel as ordinary segments.

mod checksum;
mod header;
mod merge;
mod split;

#[cfg(test)]
mod offload_test;

pub(super) use checksum::checksum;
pub(super) use header::HEADER;
pub(super) use merge::Merger;
pub(super) use split::split;

const TCP: u8 = 6;
// Offsets in a TCP header, and its flags.
const SEQUENCE: usize = 4;
const FLAGS: usize = 13;
const TCP_CHECKSUM: usize = 16;
const FIN: u8 = 0x01;
const PSH: u8 = 0x08;
const ACK: u8 = 0x10;
const CWR: u8 = 0x80;
/// Length of an IPv6 header.
const IPV6_HEADER: usize = 40;

/// The length of the TCP header at the start of these bytes; none if it is not whole.
fn tcp_header(bytes: &[u8]) -> Option<usize> {
    Some(usize::from(bytes.get(12)? >> 4) * 4).filter(|length| (20..=bytes.len()).contains(length))
}

fn sequence(tcp: &[u8]) -> Option<u32> {
    Some(u32::from_be_bytes(*tcp.get(SEQUENCE..)?.first_chunk()?))
}

fn put(bytes: &mut [u8], at: usize, value: u16) -> Option<()> {
    *bytes.get_mut(at..)?.first_chunk_mut()? = value.to_be_bytes();
    Some(())
}

/// Writes a packet's length into its IP header, and in IPv4 the header's checksum.
fn set_length(packet: &mut [u8]) -> Option<()> {
    let (first, length) = (*packet.first()?, packet.len());
    if first >> 4 == 6 {
        return put(packet, 4, u16::try_from(length.checked_sub(IPV6_HEADER)?).ok()?);
    }
    put(packet, 2, u16::try_from(length).ok()?)?;
    put(packet, 10, 0)?;
    put(packet, 10, checksum(packet.get(..usize::from(first & 15) * 4)?, 0))
}
