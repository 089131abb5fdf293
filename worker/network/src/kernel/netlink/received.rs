//! Splits what a netlink socket has received into messages.

use super::read_u32;

/// A message from the kernel: `struct nlmsghdr` of linux/netlink.h, and its body.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Received<'a> {
    pub(crate) kind: u16,
    pub(crate) sequence: u32,
    /// The port of the socket whose request caused it; 0 if the kernel acted by itself or does not say.
    pub(crate) sender: u32,
    pub(crate) body: &'a [u8],
}

impl<'a> Received<'a> {
    /// The messages in a datagram; stops at the first invalid one.
    pub(super) fn all(mut rest: &'a [u8]) -> impl Iterator<Item = Self> {
        std::iter::from_fn(move || {
            let size = read_u32(rest, 0)? as usize;
            let body = rest.get(16..size)?;
            let kind = u16::from_ne_bytes([rest[4], rest[5]]);
            let message = Self { kind, sequence: read_u32(rest, 8)?, sender: read_u32(rest, 12)?, body };
            rest = rest.get(size.next_multiple_of(4)..).unwrap_or_default();
            Some(message)
        })
    }
}
