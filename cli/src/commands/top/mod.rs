//! `skep top`: the swarm in a terminal, live.
//!
//! `swarm.rs` keeps what the daemon sends and makes rows of it. `view.rs` is what the user has chosen with keys, and
//! `draw.rs` shows both. These do no I/O; `session.rs` does.

mod command;
mod draw;
mod session;
mod swarm;
mod view;
#[cfg(test)]
mod view_test;

pub(crate) use command::{Top, overview};
