//! The history of stacks: a record for each revision, how it ended, and the way back to it.
//!
//! A deployment writes its own record. Changes of single services are noticed by the planner, whoever made them. A record
//! only names specs, which the store has once for tasks and history alike.
//!
//! ```text
//! record.rs     writes a record, and drops old ones
//! outcome.rs    whether a revision has succeeded or failed
//! rollback.rs   returns a stack to a revision; target.rs: to which one
//! planner.rs    does all three for the leader
//! pruning.rs    removes what a successful release no longer has
//! state.rs      whether a stack is mixed
//! ```

mod outcome;
mod planner;
mod pruning;
mod record;
mod rollback;
mod state;
mod target;

pub(crate) use outcome::deployment_outcome;
pub use planner::StackHistory;
pub(crate) use pruning::migrating_predecessor;
pub use pruning::{Pruning, is_pruned_at_once};
pub use record::kept_revision;
pub use record::{NewRevision, current_revision, keeps_history, record, recorded_spec, service_changes};
pub use rollback::{RolledBack, roll_back, roll_back_except};
pub use state::{StackState, stack_state};
pub use target::{default_target, last_good, original};
