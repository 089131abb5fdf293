//! `skep swarm upgrade`. Each run finds out from the hosts what is left to do; `hold.rs` has all that it keeps for the next.
//!
//! ```text
//! command.rs   the flags, and the order of things
//! step.rs      what one host needs, and how it gets it
//! hold.rs      keeps the data format until all nodes are healthy
//! ```

mod command;
mod hold;
mod step;

pub(super) use command::Upgrade;
