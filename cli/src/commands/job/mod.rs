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
pub(super) use suspend::check as check_schedule;
