//! `skep top`: the swarm in a terminal, live.
//!
//! `swarm.rs` keeps what the daemon sends and makes rows of it. `view.rs` is what the user has chosen with keys, and
//! `draw.rs` and `table.rs` show both. These do no I/O; `session.rs` and `logs.rs` do.

mod command;
mod draw;
mod logs;
mod session;
mod swarm;
mod table;
mod view;
#[cfg(test)]
mod view_test;

pub(crate) use command::Top;
pub(crate) use session::{context_name, overview};
