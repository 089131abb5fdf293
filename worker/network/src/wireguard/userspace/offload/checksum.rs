//! The Internet checksum (RFC 1071).

/// The checksum of these bytes and of a further number, such as the rest of a pseudo-header.
pub(in crate::wireguard::userspace) fn checksum(bytes: &[u8], further: u32) -> u16 {
    // The sum is the same in either byte order, apart from its own.
    let (words, rest) = bytes.as_chunks::<8>();
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    let mut sum = u128::from(u64::from_ne_bytes(last)) + u128::from(further.to_be());
    for word in words {
        sum += u128::from(u64::from_ne_bytes(*word));
    }
    while sum > 0xffff {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    !u16::from_be(sum as u16)
}
