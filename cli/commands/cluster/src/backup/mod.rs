//! `skep backup`: the backups of volumes and of the swarm's state.

pub(super) mod access;
mod cat;
mod command;
#[cfg(feature = "daemon")]
pub(super) mod direct;
mod ls;
mod now;
mod rm;
mod status;
mod target;
pub(super) mod target_add;
mod unlock;
mod verify;

pub use command::Command;
pub use now::{save_scheduled, save_stopped};
