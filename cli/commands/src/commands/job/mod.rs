//! `skep job`.

mod command;
mod history;
mod logs;
mod ls;
mod path;
mod run;
mod stop;
mod suspend;

pub(crate) use command::Command;
