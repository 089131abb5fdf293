//! The API calls, by the kind of object that they concern.

pub(crate) mod alerts;
pub(crate) mod batch;
pub(crate) mod containers;
pub(crate) mod images;
pub(crate) mod intents;
pub(crate) mod networks;
pub(crate) mod published_ports;
pub(crate) mod secrets;
pub(crate) mod services;
pub(crate) mod stacks;
pub(crate) mod swarm;
pub(crate) mod system;
pub(crate) mod tasks;
pub(crate) mod unsupported;
pub(crate) mod volumes;
