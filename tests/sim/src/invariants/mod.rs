//! The invariants of a cluster, one file for each. Those that must always hold are checked at every step, and
//! the others after healing.

mod acknowledged_writes_survive;
mod always;
mod committed_is_on_a_majority;
mod data_stays;
mod desired_equals_observed;
mod drained_nodes_get_empty;
mod forward_only;
mod good_version_stays;
mod linearizable;
mod log_matching;
mod managers_are_the_voters;
mod no_conflicts;
mod no_needless_restart;
mod no_start_after_end;
mod no_task_has_a_nodes_address;
mod nobody_stops_by_itself;
mod one_leader_a_term;
mod one_task_a_slot;
mod one_writer;
mod planners_get_quiet;
mod releases_hold;
mod replicas_agree;
mod surviving_writes;
mod votes_survive;
mod writes_survive_moves;

pub(crate) use acknowledged_writes_survive::acknowledged_writes_survive;
pub(crate) use always::Always;
pub(crate) use desired_equals_observed::desired_equals_observed;
pub(crate) use drained_nodes_get_empty::drained_nodes_get_empty;
pub(crate) use linearizable::histories_fit_one_order;
pub(crate) use managers_are_the_voters::managers_are_the_voters;
pub(crate) use no_task_has_a_nodes_address::no_task_has_a_nodes_address;
pub(crate) use one_task_a_slot::one_task_a_slot;
pub(crate) use planners_get_quiet::planners_get_quiet;
pub(crate) use replicas_agree::replicas_equal;
pub(crate) use surviving_writes::{SurvivingWrites, includes};
