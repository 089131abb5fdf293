//! A fake node that implements all traits of the host, for tests.

pub(crate) mod containers;
pub(crate) mod daemon;
pub(crate) mod images;
pub(crate) mod monitoring;
pub(crate) mod networks;
pub mod node;
pub mod swarm;
pub(crate) mod volumes;
