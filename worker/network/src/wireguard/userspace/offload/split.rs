//! Turns what the kernel sends into ordinary frames.

use super::checksum;
use super::header::{HEADER, Header};
use super::packet::{CWR, FIN, FLAGS, PSH, SEQUENCE, TCP_CHECKSUM, put, sequence, set_length, tcp_header};
use crate::wireguard::userspace::encrypt::ETHERNET;

/// Copies each frame to `space`, after `room` bytes, and passes both to `take`. None if `read` is malformed.
pub(in crate::wireguard::userspace) fn split(
    read: &[u8],
    (space, room): (&mut [u8], usize),
    mut take: impl FnMut(&mut [u8]) -> Option<()>,
) -> Option<()> {
    let (header, whole) = read.split_first_chunk::<HEADER>()?;
    let Header { checksum: unsummed, segment } = Header::read(header);
    let unsummed = unsummed.map(|(start, offset)| (usize::from(start), usize::from(offset)));
    if segment == 0 {
        let space = space.get_mut(..room + whole.len())?;
        space[room..].copy_from_slice(whole);
        if let Some((start, offset)) = unsummed {
            sum_up(space.get_mut(room + start..)?, offset, 0)?;
        }
        return take(space);
    }
    let (tcp, _) = unsummed.filter(|(start, _)| *start > ETHERNET)?;
    let (headers, payload) = whole.split_at_checked(tcp + tcp_header(whole.get(tcp..)?)?)?;
    let (mut next, all) = (sequence(&whole[tcp..])?, u16::try_from(whole.len() - tcp).ok()?);
    let mut parts = (0..).zip(payload.chunks(segment.into())).peekable();
    while let Some((number, part)) = parts.next() {
        let space = space.get_mut(..room + headers.len() + part.len())?;
        let frame = &mut space[room..];
        frame[..headers.len()].copy_from_slice(headers);
        frame[headers.len()..].copy_from_slice(part);
        if let [first, _, _, _, high, low, ..] = frame[ETHERNET..]
            && first >> 4 == 4
        {
            put(frame, ETHERNET + 4, u16::from_be_bytes([high, low]).wrapping_add(number))?;
        }
        set_length(&mut frame[ETHERNET..])?;
        let own = &mut frame[tcp..];
        own[SEQUENCE..SEQUENCE + 4].copy_from_slice(&next.to_be_bytes());
        own[FLAGS] &= !(if number > 0 { CWR } else { 0 } | parts.peek().map_or(0, |_| FIN | PSH));
        // The pseudo-header had the length of all segments.
        sum_up(own, TCP_CHECKSUM, u32::from(!all) + u32::try_from(own.len()).ok()?)?;
        next = next.wrapping_add(u32::try_from(part.len()).ok()?);
        take(space)?;
    }
    Some(())
}

fn sum_up(bytes: &mut [u8], at: usize, further: u32) -> Option<()> {
    // To UDP, 0 means that there is no checksum.
    let sum = Some(checksum(bytes, further)).filter(|sum| *sum != 0).unwrap_or(u16::MAX);
    put(bytes, at, sum)
}
