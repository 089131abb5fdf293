//! The judge: the only code that reads tasks to say whether a release works.
//!
//! ```text
//! verdict.rs       what has happened to the wanted release
//! rollout.rs       whether a rolling update has passed or failed, by Docker's rules; slot_result.rs: in one slot
//! proof.rs         whether a task has run long enough
//! ```

mod proof;
mod rollout;
mod slot_result;
mod verdict;

pub use proof::monitor_time;
pub(super) use proof::{first_monitor_time, has_lasted};
pub(crate) use proof::{has_taken_over, watch_time};
pub(crate) use rollout::{all_slots_have_lasted, count_failures, failure_of};
pub(crate) use slot_result::SlotResult;
pub(crate) use verdict::Judge;
