//! `skep network`.

mod command;
mod connect;
mod create;
mod disconnect;
mod inspect;
mod ls;
mod prune;
mod rm;

pub(crate) use command::Command;
