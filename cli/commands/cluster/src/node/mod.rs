//! `skep node`.

mod add;
mod change;
mod command;
mod drain;
mod inspect;
mod ls;
mod ps;
mod reboot;
mod rm;
mod role;
mod successors;
mod update;

pub use change::change;
use change::resolve;
pub use command::Command;
