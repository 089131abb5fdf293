//! Writes stack files from the objects of a running swarm, as Docker's API lists them.
//!
//! `swarm` sorts services into stacks. `service`, `container`, `mounts` and `deploy` take the fields of a service
//! out of its JSON one by one, and write the keys of a stack file. `declared` collects what services refer to.
//! A field that nobody took is one that a stack file cannot express, so none is lost without a word.

mod container;
mod declared;
mod deploy;
mod fields;
mod mounts;
mod network;
mod routes;
mod section;
mod service;
mod stack_file;
mod swarm;
mod traefik;

pub use stack_file::StackFile;
pub use swarm::{SwarmObjects, stack_files};
