//! `skep system`. Some of its commands also have short forms: `skep events` and `skep info`.

mod command;
mod df;
mod df_details;
mod dial_stdio;
mod drain;
pub mod events;
pub mod info;
#[cfg(feature = "daemon")]
mod install;
mod locked;
mod prune;
#[cfg(feature = "daemon")]
mod purge;
mod restart;
pub mod version;

pub use command::Command;
