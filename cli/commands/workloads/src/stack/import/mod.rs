//! `skep stack import`.

mod command;
mod dir;

pub(crate) use command::Import;
