//! Updates and rollbacks: replaces a service's tasks with tasks of the current spec, a limited number of
//! slots at a time.
//!
//! A changed spec gets a new version, and a running update ends (`Transition`). The next update
//! starts if the change matters to tasks (`staleness.rs`). How the new spec does in a slot is read from the
//! slot's task and those that it replaced (`slot_result.rs`): whether it ran, since when, and whether it
//! failed within the monitor time. Only the state of the update, the number of failures and the first failure
//! are stored, in `Service.update`. If too many tasks fail, the update pauses or the previous spec comes back
//! (`verdict.rs`).
//!
//! An old task stays for as long as the new one may still prove useless (`overlap.rs`, `handover`). With a canary, only a few slots get a new
//! task, beside their old one, until it is promoted (`canary.rs`).
//!
//! A service without an update costs only a look at the spec versions that its tasks have. While an
//! update runs, each of its tasks is looked at.

mod canary;
mod overlap;
mod planner;
mod slot;
mod slot_result;
mod staleness;
mod step;
mod verdict;

pub use canary::judge_canary;
pub(crate) use canary::version_for_new_slots;
pub use planner::Updater;
pub(crate) use slot_result::running_at;
pub use staleness::Staleness;
pub(crate) use staleness::{is_interchangeable, is_possible};
pub(crate) use step::{most_at_once, watch_time};
pub(crate) use verdict::{failure_of, halt};
