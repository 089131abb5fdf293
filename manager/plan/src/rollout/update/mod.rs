//! Updates and rollbacks: replaces a service's tasks with tasks of the current spec, a limited number of
//! slots at a time.
//!
//! A changed spec gets a new version, and a running update ends (`Transition`). The next update
//! starts if the change matters to tasks (`staleness.rs`). The judge (`release/judge`) says how the new tasks do. Only the
//! state of the update, the number of failures and the first failure are stored, in `Service.update`. If too many tasks fail,
//! the update pauses or the previous spec comes back (`failure_action.rs`).
//!
//! An old task stays for as long as the new one may still prove useless (`overlap.rs`, `handover`). With a canary, only a few slots get a new
//! task, beside their old one, until it is promoted (`canary.rs`). Without one, a routed release still fails
//! if its visitors get server errors (`answers.rs`).
//!
//! A service without an update costs only a look at the spec versions that its tasks have. While an
//! update runs, each of its tasks is looked at.

mod answers;
mod canary;
mod failure_action;
mod overlap;
mod planner;
mod sent_first;
mod slot;
mod staleness;
mod step;

pub use answers::{fail_by_answers, is_judged_by_answers};
pub(crate) use canary::version_during_canary;
pub use canary::{begins_with_canary, judge_canary};
pub(crate) use failure_action::halt;
pub use planner::Updater;
pub use staleness::Staleness;
pub(crate) use staleness::{is_interchangeable, may_have_stale_tasks};
pub(crate) use step::most_at_once;
