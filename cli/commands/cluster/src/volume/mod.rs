//! `skep volume`.

mod cancel;
mod command;
mod create;
mod failover;
mod inspect;
mod keep;
mod ls;
mod move_to;
pub(super) mod operation;
mod prune;
mod rename;
mod restore;
mod rm;

pub use command::Command;
