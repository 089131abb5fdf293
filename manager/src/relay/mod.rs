//! Relays users' calls to single nodes, such as reading logs and running commands. Everything is kept in the
//! leader's memory.
//!
//! 1. The API on any manager asks the leader (`client.rs`).
//! 2. The leader announces the call in the node's session (`queue.rs`).
//! 3. The node joins it with a call of its own (`worker/agent/src/calls.rs`), and its engine answers.
//! 4. The leader forwards the messages (`CallPiece`) in both directions.
//!
//! If one end disconnects, the other end notices. A node that does not join within five seconds is given up.
//!
//! Without a quorum, a manager asks nodes for their logs itself (`direct.rs`).

mod client;
mod direct;
mod queue;

pub use client::{OwnCall, RelayCallError, call};
pub use direct::{DirectLogs, call_directly, reads_logs};
pub(crate) use queue::CallQueue;
