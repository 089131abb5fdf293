//! The commands for stacks, services, containers and images, one file for each: `<noun>/<verb>.rs`.

#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![cfg_attr(
    not(feature = "daemon"),
    expect(dead_code, reason = "some shared code serves only the commands that need the daemon")
)]

#[cfg(not(feature = "daemon"))]
mod client_only;
pub mod container;
pub mod down;
mod down_volumes;
mod first_swarm;
pub mod image;
pub mod log_flags;
mod log_position;
mod login;
mod logout;
mod migration;
mod mount_flag;
pub mod names;
mod pause;
pub mod pin;
mod program;
pub mod project_names;
mod rollback_flags;
pub mod service;
pub mod service_lines;
pub mod stack;
pub mod up;
