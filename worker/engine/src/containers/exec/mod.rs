//! Reaches into running containers: commands of users, health checks and hooks, consoles, and ports.

pub(crate) mod console;
pub(crate) mod inner_port;
pub(crate) mod interactive;
pub(crate) mod run_program;
