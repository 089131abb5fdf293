//! `skep port-forward`: listens on local ports (`ports.rs`, `command.rs`), and finds the task for each connection
//! (`target.rs`).

mod command;
mod ports;
mod target;

pub(crate) use command::PortForward;
