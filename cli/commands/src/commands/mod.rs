//! All commands of the command line, one file for each: `<noun>/<verb>.rs`.

mod alert;
mod backup;
mod builder;
#[cfg(not(feature = "daemon"))]
mod client_only;
mod command;
mod completion;
mod confirm;
mod container;
mod content;
mod context;
#[cfg(feature = "daemon")]
mod daemon;
mod dashboard;
mod doctor;
mod down;
mod down_volumes;
mod each;
mod flag_values;
mod host_check;
mod hosts;
mod image;
mod inspect;
mod job;
mod local;
mod log_flags;
mod log_position;
mod login;
mod logout;
mod man;
mod migration;
mod moment_flag;
mod mount_flag;
mod names;
mod network;
mod node;
mod pause;
mod pin;
mod port_forward;
mod program;
mod project_names;
mod rollback_flags;
mod route;
mod saved;
mod service;
mod service_lines;
mod shortcuts;
mod stack;
mod stack_services;
mod swarm;
mod swarm_warnings;
mod system;
mod tasks;
mod team;
mod top;
mod up;
mod volume;
mod why;

pub(crate) use command::Command;
#[cfg(feature = "daemon")]
pub(crate) use daemon::refuse_other_daemon;
#[cfg(feature = "daemon")]
pub use daemon::{DaemonSettings, TlsPaths};
pub(crate) use each::each;
pub(crate) use flag_values::{pairs, some_time};
pub(crate) use image::login_for;
pub(crate) use pin::Pins;
pub(crate) use program::Program;
pub(crate) use stack::print_addresses;
pub(crate) use stack_services::stack_path;
