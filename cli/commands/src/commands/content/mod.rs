//! `skep secret` and `skep config`, which have the same commands.

mod command;
mod create;
mod inspect;
mod ls;
mod noun;
mod purge;
mod rm;
mod update;

pub(crate) use command::Command;
pub(super) use noun::Noun;
