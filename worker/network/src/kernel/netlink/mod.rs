//! A small netlink implementation: one encoder and one blocking socket for routes, nftables and connection
//! tracking.
//!
//! The kernel processes a request during `send`, so a blocking socket does not wait.

mod message;
mod received;
pub(crate) mod rtm;
mod socket;

pub(crate) use message::{Message, attributes, first_attribute, read_be32, read_u32, text};
pub(crate) use received::Received;
pub(crate) use socket::NetlinkSocket;
