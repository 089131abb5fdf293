//! Writes stack files from the objects of a running swarm, as Docker's API lists them.
//!
//! `swarm` sorts services into stacks. `service` writes what [`crate::render()`] takes out of a service's JSON; `container`,
//! `mounts` and `deploy` write the settings that need code of their own. `declared` collects what services refer to.
//! A field that nobody took is one that a stack file cannot express, so none is lost without a word.

mod container;
mod declared;
mod deploy;
mod mounts;
mod network;
mod objects;
mod order;
mod section;
mod service;
mod stack_file;
mod swarm;
mod traefik;

pub use objects::{SwarmObjects, TraefikOptions};
pub use stack_file::StackFile;
pub use swarm::stack_files;
pub use traefik::is_traefik_file;
