//! The list of all commands, and those that are in neither `cluster` nor `workloads`.

mod alert;
mod builder;
mod command;
mod completion;
mod content;
mod context;
mod dashboard;
mod inspect;
mod job;
mod local;
mod man;
mod network;
mod port_forward;
mod route;
mod shortcuts;
mod top;
mod why;

pub(crate) use command::Command;
