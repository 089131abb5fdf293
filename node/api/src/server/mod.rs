//! Accepts connections on Unix sockets and from other hosts, and routes their requests and those that managers relay.

pub(crate) mod connection;
mod full_disk;
pub(crate) mod parts;
pub(crate) mod relayed;
pub(crate) mod remote;
pub(crate) mod router;
pub(crate) mod sockets;
