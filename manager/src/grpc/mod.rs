//! The manager's port. `listener.rs` accepts connections, and each other server turns one kind of gRPC call into a call of the
//! directory with its name.

pub(crate) mod api_clients;
pub(crate) mod backups;
pub(crate) mod ca;
pub(crate) mod connection;
pub(crate) mod dispatcher;
mod errors;
pub(crate) mod images;
pub(crate) mod listener;
pub(crate) mod raft;
pub(crate) mod relay;
pub(crate) mod routes;
#[cfg(feature = "testing")]
pub mod wire;
