//! What the engine knows of one container. Most of it is stored in the container's record, so the names of fields must stay.

pub(crate) mod container;
pub(crate) mod damage;
pub(crate) mod health;
pub(crate) mod health_plan;
pub(crate) mod log_address;
pub(crate) mod log_target;
pub(crate) mod programs;
pub(crate) mod sandbox;
pub(crate) mod standalone;
pub(crate) mod state;
