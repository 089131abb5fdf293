//! The protocol between the daemon and a proxy process: one order and one reply on each connection.

mod messages;

pub(crate) use messages::{Identity, Order, Reply, Start};
pub(crate) use skep_process::channel;
