//! Parses texts with a format of their own: durations, sizes, CPUs, command lines, ports and mode bits.

mod command;
mod duration;
mod mode;
mod port;
mod remote;
mod size;

pub use command::split_command;
pub use duration::parse_duration;
pub(crate) use mode::octal;
pub use mode::{Mode, parse_mode};
pub(crate) use port::parse_address;
pub use port::parse_ports;
pub(crate) use remote::is_remote;
pub use size::{parse_bytes, parse_cpus};
