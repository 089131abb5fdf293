//! `skep image`.

pub(super) mod build;
mod build_flags;
mod build_input;
mod build_sources;
mod command;
mod context;
mod created;
pub(super) mod history;
pub(super) mod import;
mod inspect;
mod layers;
pub(super) mod load;
pub(super) mod ls;
mod of_stack;
mod progress;
mod prune;
pub(super) mod pull;
pub(super) mod push;
pub(super) mod rm;
pub(super) mod save;
mod sent_files;
mod shortcut;
mod stack_choice;
pub(super) mod tag;
mod transfer;

pub(crate) use build::logins_header;
pub use command::Command;
pub(crate) use of_stack::build_for_stack;
pub(crate) use pull::pull;
pub use shortcut::Shortcut;
