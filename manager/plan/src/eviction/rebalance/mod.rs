//! Moves running tasks so that a service is spread evenly again. `moves.rs` decides which tasks to move,
//! `working.rs` moves them one at a time, and `returned.rs` starts this automatically when a node has come
//! back. `crowding.rs` does so when one node has all replicas.

mod crowding;
mod moves;
mod planner;
#[cfg(test)]
mod rebalance_test;
mod returned;
mod working;

pub use crowding::Crowding;
pub use moves::{Move, moves};
pub use planner::Rebalance;
