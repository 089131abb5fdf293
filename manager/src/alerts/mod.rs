//! Sends the doctor's findings to the receivers of alerts. Without receivers nothing runs.
//!
//! In each round, a lookout surveys the swarm and the planner (`skep_plan::alerts`) updates the history of alerts. Then
//! each receiver is sent what it lacks, apart from all others. The history is saved before and after. If that fails, as on
//! a full disk, the messages go out all the same: a successor may then repeat one.
//!
//! ```text
//! courier.rs   the interface to the channels
//! rounds.rs    the loop
//! leading.rs   the leader's lookout, whose history is in the store
//! quorum.rs    each manager's lookout for a lost quorum, whose history is in a file
//! ```

mod courier;
mod leading;
mod quorum;
mod rounds;
#[cfg(test)]
mod rounds_test;

pub use courier::Courier;
pub(crate) use leading::while_leading;
pub(crate) use quorum::QuorumLookout;
pub(crate) use rounds::{Rounds, survey_pause};
