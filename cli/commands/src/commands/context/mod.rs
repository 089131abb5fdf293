//! `skep context`.

mod command;
mod create;
mod endpoint_flag;
mod inspect;
mod ls;
mod rm;
mod show;
mod update;
mod r#use;

pub(crate) use command::Command;
