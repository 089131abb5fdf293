//! Networks of the swarm and of one host.

mod addresses;
mod create;
mod inspect;
mod local;

pub use create::{NetworkCreate, NetworkCreated, NetworksPruned};
pub use inspect::{
    ConfigReference, Ipam, IpamConfig, Network, NetworkContainer, NetworkPeer, NetworkService, NetworkTask,
};
