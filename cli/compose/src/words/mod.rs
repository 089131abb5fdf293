//! Parses texts with a format of their own: durations, sizes, CPUs, command lines, ports and mode bits.

mod command;
mod mode;
mod port;
mod remote;
mod switch;

pub use command::split_command;
pub(crate) use command::split_without_comments;
pub(crate) use mode::octal;
pub use mode::{Mode, parse_mode};
pub(crate) use port::parse_address;
pub use port::parse_ports;
pub(crate) use remote::is_remote;
pub(crate) use switch::parse_switch;
