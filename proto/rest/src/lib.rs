//! The JSON of the public API in Docker's format, and conversions to and from `proto/model`. `node/api` sends
//! it and the command line reads it. Field names are those of Docker's Engine API 1.51. What Docker does not
//! have, such as stacks, follows the same style.
//!
//! There is no HTTP and no other behaviour here. What Skep does not support is refused by name.

mod common;
mod container;
mod image;
mod monitoring;
mod network;
mod request;
mod service;
mod spec;
mod stack;
mod swarm;
mod system;
mod volume;

pub use common::*;
pub use container::*;
pub use image::*;
pub use monitoring::*;
pub use network::*;
pub use request::*;
pub use service::*;
pub use spec::*;
pub use stack::*;
pub use swarm::*;
pub use system::*;
pub use volume::*;

/// The details of a log line that give the name of its service and the slot of its task, if `kept=1` was asked for.
pub const LOG_SERVICE_DETAIL: &str = "skep.service";
pub const LOG_SLOT_DETAIL: &str = "skep.slot";

/// The newest supported version of the API.
pub const API_VERSION: &str = "1.51";
/// The oldest supported version of the API.
pub const API_VERSION_MIN: &str = "1.24";
/// The name of the runtime of containers. Docker's default, `runc`, means the same.
pub const RUNTIME: &str = "keeper";
/// The address of the daemon's socket, unless a flag or `SKEP_HOST` sets another one.
pub const DEFAULT_HOST: &str = "unix:///run/skep/skep.sock";
