//! `skep alert`: who is told of the swarm's problems.

mod add;
mod command;
mod ls;
mod silence;

pub(crate) use command::Command;
