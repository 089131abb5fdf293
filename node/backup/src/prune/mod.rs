//! Removes old snapshots, and then the data that only they had.

mod plan;
mod retention;
mod run;
mod sweep;

pub use retention::Retention;
pub use run::Pruned;
