//! The one way to replace a task that runs: for updates, rollbacks, restarts, drains, shutdowns and rebalancing.
//!
//! The successor is created beside the old task. With `start-first`, the old task stops when the successor serves. With
//! `stop-first`, it stops when the successor's node has its image and has made its container; the restart supervisor then starts
//! that. No more slots are without a task than the service's parallelism allows. If the successor fails, the old task stays.
//!
//! The updater and the rebalancer choose their own slots. Nothing is stored: a slot with two wanted tasks is a handover.
//!
//! ```text
//! planner.rs   finds the services that have something to hand over
//! service.rs   begins and completes the handovers of one service
//! rules.rs     the order, and when an old task may stop
//! node.rs      which tasks stay on a node that drains, and when it is empty
//! ```

mod node;
mod planner;
mod rules;
mod service;

pub(crate) use node::{awaits_dependants, has_data, stays_for_now};
pub use planner::Handovers;
pub use rules::{data_prevents_overlap, update_config_of};
pub(crate) use rules::{order_of_moves, proof_time};
