//! The one way to make a container, for tasks, users and builds alike:
//!
//! 1. `describe` (order.rs) turns an [`Order`] into the container's record and the keeper's configuration.
//! 2. `write_new` (order.rs) creates its volumes and its directory.
//! 3. `launch` (launch.rs) creates its process at the keeper and connects it. The process then waits for its start.
//!
//! A task goes through all three once. A standalone container stores the result of the first step, and is launched
//! at each start.
//!
//! ```text
//! settings.rs       merges a spec with its image's configuration (no I/O)
//! recipe.rs         spec and image -> record and keeper's configuration, with mounts.rs, image_volumes.rs, programs.rs
//! isolation.rs      how far it is isolated from its node
//! host_settings.rs   what it uses of its node and of other containers
//! node_defaults.rs  adds the AppArmor profile and the default ulimits
//! ```

pub(crate) mod factory;
mod host_settings;
mod image_volumes;
mod isolation;
pub(crate) mod keeper_config;
mod launch;
mod mounts;
pub(super) mod node_defaults;
pub(crate) mod settings;

pub(crate) use factory::{Described, Order};
pub use host_settings::StoredHostSettings;
pub(crate) use image_volumes::with_image_volumes;
pub(crate) use launch::Launch;
