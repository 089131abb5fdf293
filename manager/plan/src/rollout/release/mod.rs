//! The releases of a service. docs/releases.md draws their states and gives the rules.
//!
//! A command makes a release, the judge says what has happened to it, and `ReleaseState::after` gives its next state.
//! Everybody else reads the stored state.
//!
//! ```text
//! transition.rs    the only way to change a service's releases, and to compose its spec from them
//! commands.rs      deployments, updates, rollbacks, restarts and rotations as transitions
//! judge/           what has happened to the wanted release
//! planner.rs       stores that, and applies what was deferred until a success
//! fallback.rs      which release a new task gets; recovery.rs: replaces waiting tasks of a failed one
//! opened_data.rs   the slots whose data the proven release must not get back
//! exposure.rs      the routes and ports that are in force until a release has succeeded
//! rollback.rs      where a rollback leads; restrictions.rs and rotations.rs: what it keeps
//! one_time.rs      migrations and seeds
//! ```

mod commands;
mod exposure;
mod fallback;
mod judge;
mod maintenance;
mod one_time;
mod opened_data;
mod planner;
mod recovery;
mod restrictions;
mod rollback;
mod rotations;
mod transition;

pub use commands::{DeployKind, PreStartSteps};
pub(crate) use exposure::{PortsInForce, awaited_successor, is_taking_route, kept_after_failure};
pub use exposure::{defer_taken_routes, depends_on};
pub(crate) use fallback::is_spared_once_written;
pub(crate) use fallback::{
    has_new_task, is_halted, is_untried, is_updating, only_serving_release, stand_in, version_for_new_slot,
    version_for_replacement, version_in_slot,
};
pub use fallback::{is_unproven, reached_spec, replaces_proven, serving_release, waits_for_health};
pub use judge::monitor_time;
pub(crate) use judge::{
    Judge, SlotResult, all_slots_have_lasted, count_failures, failure_of, has_taken_over, watch_time,
};
pub use maintenance::inherited_pauses;
pub(crate) use one_time::{has_finished, is_migration, lost_run};
pub use one_time::{is_migration_among, runs_once};
pub(crate) use opened_data::data_owner;
pub use planner::ReleaseStates;
pub use recovery::Recovery;
pub use restrictions::describe_kept_restriction;
pub(crate) use restrictions::{
    bypassed_restriction, keep_restrictions, lost_authentication, proven_restrictions, reopened_ports,
};
pub(crate) use rollback::before_update;
pub use rollback::{
    NoRollback, RollbackOptions, RollbackTarget, follows_rollback, rollback_advice, rollback_target, way_back,
};
pub use rotations::is_same_release;
pub(crate) use rotations::{keep_rotations, keep_route_secrets, with_rotated_configs, with_rotated_secrets};
pub use transition::Transition;
