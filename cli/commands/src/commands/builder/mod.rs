//! `skep builder`.

mod command;
mod prune;

pub(crate) use command::Command;
