//! Moves a project between Docker Compose and Skep on one host: `skep up --from-docker` and `skep down --to-docker`.
//!
//! Both engines have the same API, so both directions copy in the same way. Neither deletes or overwrites data.
//!
//! ```text
//! inventory.rs      what the two engines have
//! plan.rs           what is copied, or why the project cannot move; does no I/O
//! images.rs         copies an image
//! volumes.rs        copies volumes, mostly while they are still in use
//! command.rs        the order of the steps
//! second_writer.rs  refuses a plain `skep up` beside the running project
//! ```

#[cfg(feature = "daemon")]
mod command;
#[cfg(feature = "daemon")]
mod images;
mod inventory;
#[cfg(feature = "daemon")]
mod plan;
#[cfg(test)]
#[cfg(feature = "daemon")]
mod plan_test;
mod second_writer;
#[cfg(feature = "daemon")]
mod volumes;

#[cfg(not(feature = "daemon"))]
pub(super) use super::client_only::{move_back, move_in};
#[cfg(feature = "daemon")]
pub(super) use command::{move_back, move_in};
pub(super) use second_writer::refuse_second_writer;

pub(super) const DOCKER_SOCKET: &str = "unix:///var/run/docker.sock";
