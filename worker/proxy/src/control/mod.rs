//! The protocol between the daemon and a proxy process: one order and one reply on each connection.

pub(crate) mod channel;
mod messages;

pub(crate) use messages::{Identity, Order, Reply, Start};
