//! `skep stack`.

mod addresses;
mod command;
mod config;
mod deploy;
mod exposed;
mod file;
mod images;
mod import;
mod ls;
mod ps;
mod rm;
mod services;

pub(super) use addresses::print_addresses;
pub(crate) use command::Command;
pub(super) use deploy::{Deployment, ResolveImage, deploy};
pub(super) use file::ComposeFile;
pub(super) use images::pin;
pub(super) use rm::remove;
