//! The one way to create a container, for tasks, users and builds alike:
//!
//! 1. `ContainerFactory::describe` turns a [`ContainerRequest`] into the container's record and the keeper's configuration.
//! 2. `ContainerFactory::create` creates its volumes and its directory.
//! 3. `Launcher::launch` creates its process at the keeper and connects it. The process then waits for its start.
//!
//! A task goes through all three once. A standalone container stores the result of the first step, and is launched
//! at each start.
//!
//! ```text
//! settings.rs        merges a spec with its image's configuration (no I/O)
//! keeper_config.rs   spec and image -> record and keeper's configuration, with mounts.rs and image_volumes.rs
//! isolation.rs       how far it is isolated from its node
//! host_settings.rs   what it uses of its node and of other containers
//! etc_files.rs       its hosts, hostname and resolv.conf
//! mount_sources.rs   creates what it mounts
//! ```

pub(crate) mod etc_files;
pub(crate) mod factory;
mod host_settings;
mod image_volumes;
mod isolation;
pub(crate) mod keeper_config;
pub(crate) mod launch;
pub(crate) mod mount_sources;
mod mounts;
pub(crate) mod settings;

pub(crate) use factory::{ContainerRequest, PreparedContainer};
pub(crate) use image_volumes::with_image_volumes;
