//! Networks of this node alone, for standalone containers: Docker's `bridge` and those that users create.
//!
//! A network is a subnet and a list of who has which address in it. Routes and isolation are the same as on swarm
//! networks (`skep_network`).
//!
//! ```text
//! store.rs       the networks, on disk and in memory
//! addresses.rs   the addresses of one network (no I/O)
//! record.rs      a network as it is on disk
//! ```

mod addresses;
mod record;
mod store;

pub(crate) use store::LocalNetworks;
pub use store::default_network;
