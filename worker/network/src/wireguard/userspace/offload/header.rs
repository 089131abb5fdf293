//! `struct virtio_net_hdr` of linux/virtio_net.h, which precedes each frame on the link.

/// Its length.
pub(in crate::wireguard::userspace) const HEADER: usize = 10;
const NEEDS_CHECKSUM: u8 = 1;
const SEGMENTS_IPV4: u8 = 1;
const SEGMENTS_IPV6: u8 = 4;

/// What is left to do with a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Header {
    /// Where in the frame the bytes to sum up begin, and how far after that the checksum goes. It holds the sum of the
    /// pseudo-header meanwhile.
    pub(super) checksum: Option<(u16, u16)>,
    /// The payload of each TCP segment in bytes; 0 if the frame is not to be split.
    pub(super) segment: u16,
}

impl Header {
    pub(super) fn read(bytes: &[u8; HEADER]) -> Self {
        let number = |at: usize| u16::from_ne_bytes([bytes[at], bytes[at + 1]]);
        let checksum = (bytes[0] & NEEDS_CHECKSUM != 0).then(|| (number(6), number(8)));
        Self { checksum, segment: if bytes[1] == 0 { 0 } else { number(4) } }
    }

    /// For a frame whose headers have this length.
    pub(super) fn write(self, is_ipv6: bool, headers: u16) -> [u8; HEADER] {
        let Some((start, offset)) = self.checksum else { return [0; HEADER] };
        let mut bytes =
            [NEEDS_CHECKSUM, if is_ipv6 { SEGMENTS_IPV6 } else { SEGMENTS_IPV4 }, 0, 0, 0, 0, 0, 0, 0, 0];
        bytes[2..]
            .copy_from_slice([headers, self.segment, start, offset].map(u16::to_ne_bytes).as_flattened());
        bytes
    }
}
