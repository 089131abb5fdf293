//! The planners and the driver that runs them. Planners are pure functions: they take a view of the store and
//! a time, and return changes.
//!
//! A planner does not process events. When a change or its timer wakes it, it looks at the current state of
//! the store. Start-up, a change of leader and normal operation therefore use the same code. There is no wire
//! format or I/O here, and only the driver reads the clock.
//!
//! In each round all planners run in turn, and each sees what those before it decided. One transaction then
//! writes everything, so that a new service gets its tasks, their nodes and their addresses in one step. A
//! planner plans only about as much as one round can write, small services first. A large service takes many
//! rounds, and the others do not wait for it.
//!
//! Begin with `rounds/phases.rs`, which gives the order of the planners. Most phases have a directory of their name.
//!
//! ```text
//! rounds/          runs the planners, and writes what they decide
//! tasks/           how tasks are created, replaced and ended
//!
//! volumes/         where each slot has its data, and who still writes to it; backups, copies and moves
//! eviction/        tasks that should not stay where they are
//! orchestration/   which tasks a service should have
//! rollout/         releases, updates, rollbacks, and the history of stacks
//! restarts/        tasks that have failed or lost their node
//! placement/       nodes, addresses and ports
//! upkeep/          what is no longer needed; certificates
//!
//! status/          the problems of services, and alerts
//! world/           tests of all planners together
//! ```

mod eviction;
pub mod migration;
mod orchestration;
mod placement;
mod restarts;
mod rollout;
mod rounds;
mod status;
mod tasks;
mod upkeep;
mod volumes;

#[cfg(test)]
mod world;

pub use eviction::enforcer::Enforcer;
pub use eviction::readdress::Readdress;
pub use eviction::rebalance::{Crowding, Move, Rebalance, moves};
pub use eviction::shared_network::SharedNetworks;
pub use orchestration::global::Global;
pub use orchestration::jobs::Jobs;
pub use orchestration::one_offs;
pub use orchestration::replicated::Replicated;
pub use orchestration::runs::{Schedules, cancelled_tasks, current_run, started, unfinished_tasks};
pub use orchestration::steps::{Steps, cancelled_step};
pub use placement::allocator::{Allocator, clear_pool, overlapping, pools_are_covered, relocations};
pub use placement::forecast::{stranded_by_drain, unplaceable};
pub use placement::node_matcher::NodeMatcher;
pub use placement::project_home::{ProjectOrigin, give_homes};
pub use placement::scheduler::{
    Filter, MissingResource, NodeUsage, Refusal, Refusals, Scheduler, Verdict, explain,
};
pub use restarts::comeback::{is_on_standby, is_only_silent};
pub use restarts::readoption::readopt_tasks;
pub use restarts::supervisor::{Restart, dismiss_dead_replicas, failed_for_good, gave_up, should_restart};
pub use rollout::history::kept_revision;
pub use rollout::history::{
    NewRevision, Pruning, RolledBack, StackHistory, StackState, current_revision, default_target,
    is_pruned_at_once, keeps_history, last_good, original, record, recorded_spec, roll_back,
    roll_back_except, service_changes, stack_state,
};
pub use rollout::obstacles::{missing_reference, taken_port};
pub use rollout::release::{
    DeployKind, NoRollback, PreStartSteps, Recovery, ReleaseStates, RollbackOptions, RollbackTarget,
    Transition, defer_taken_routes, depends_on, describe_kept_restriction, follows_rollback,
    inherited_pauses, is_migration_among, is_same_release, is_unproven, monitor_time, reached_spec,
    replaces_proven, rollback_advice, rollback_target, runs_once, serving_release, waits_for_health,
    way_back,
};
pub use rollout::update::{
    Staleness, Updater, begins_with_canary, fail_by_answers, is_judged_by_answers, judge_canary,
};
pub use rounds::delays::Delays;
pub use rounds::driver::Driver;
pub use rounds::phases::planners;
pub use rounds::reconciler::{Plan, Reconciler};
pub use rounds::round::plan_once;
pub use status::{alerts, health};
pub use tasks::handover::{Handovers, data_prevents_overlap, update_config_of};
pub use tasks::slots::takes_tasks;
pub use tasks::stop_order::last_spec;
pub use upkeep::orphans::Orphans;
pub use upkeep::reaper::Reaper;
pub use upkeep::removed_services::RemovedServices;
pub use upkeep::root_rotation::RootRotations;
pub use volumes::{
    VolumeRecords, copied_files, fit_together, fits_elsewhere, groups, is_host_path, split_volumes,
    task_data, user_of, why_directory_stays,
};
