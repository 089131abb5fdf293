//! `skep route`: the URLs under which the nodes offer services.

mod ca;
mod change;
mod command;
mod ls;

pub(crate) use command::Command;
