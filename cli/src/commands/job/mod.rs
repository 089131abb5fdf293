//! `skep job`.

mod command;
mod history;
mod logs;
mod ls;
mod run;
mod stop;

pub(crate) use command::Command;
