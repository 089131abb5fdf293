//! The orchestrator of global services and global jobs: one task on each suitable node.

mod planner;
mod target;

pub use planner::Global;
