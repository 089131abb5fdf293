//! `skep stack`.

mod addresses;
mod allow;
mod command;
mod config;
mod deploy;
mod deployed;
mod diff;
mod exposed;
mod failover;
mod file;
mod file_names;
mod former;
mod history;
mod host_paths;
mod image_volumes;
mod images;
mod import;
mod ls;
mod plan;
mod project;
mod ps;
mod release_flags;
mod rm;
mod rollback;
mod services;
mod variables;

pub(super) use addresses::print_addresses;
pub(crate) use command::Command;
pub(super) use deploy::{Deployment, ResolveImage, deploy};
pub(super) use deployed::keep_order;
use file::ComposeFile;
pub(super) use image_volumes::warn_of_image_volumes;
pub(super) use images::pin;
pub(super) use project::{Project, ProjectFlags};
pub(super) use release_flags::ReleaseFlags;
pub(super) use rm::remove;
