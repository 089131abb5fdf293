//! `skep node add`. It keeps no record of its progress: each run plans from what the hosts say.
//!
//! ```text
//! command.rs   the flags, and the order of things
//! target.rs    which swarm the hosts are for, and its context
//! checks.rs    why a host cannot be added, without I/O
//! plan.rs      what happens on each host, without I/O
//! steps.rs     carries the plan out
//! ```

mod checks;
mod command;
mod plan;
#[cfg(test)]
mod plan_test;
mod steps;
mod target;

pub(super) use command::Add;
