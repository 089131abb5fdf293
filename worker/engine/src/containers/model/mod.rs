//! What the engine knows of one container. Most of it is stored in the container's record, so the names of fields must stay.

pub(crate) mod container;
pub(crate) mod health;
pub(crate) mod health_plan;
pub(crate) mod host_settings;
pub(crate) mod log_address;
pub(crate) mod log_target;
pub(crate) mod programs;
pub(crate) mod quota;
pub(crate) mod restart_policy;
pub(crate) mod sandbox;
pub(crate) mod standalone;
pub(crate) mod state;
pub(crate) mod ulimits;
