//! `skep system`. Some of its commands also have short forms: `skep events` and `skep info`.

mod command;
mod df;
mod df_details;
mod dial_stdio;
mod drain;
pub(super) mod events;
pub(super) mod info;
#[cfg(feature = "daemon")]
mod install;
mod locked;
mod prune;
#[cfg(feature = "daemon")]
mod purge;
mod restart;
pub(super) mod version;

pub(crate) use command::Command;
