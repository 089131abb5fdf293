//! Implements the API's traits for this node, and converts between the engine's types and the API's JSON.

pub(crate) mod builds;
pub(crate) mod containers;
pub(crate) mod daemon;
mod doctor;
mod download;
pub(crate) mod engine;
pub(crate) mod events;
pub(crate) mod host;
pub(crate) mod images;
pub(crate) mod membership;
mod monitoring;
pub(crate) mod networks;
pub(crate) mod registries;
pub(crate) mod relay;
mod swarm;
pub(crate) mod volumes;
