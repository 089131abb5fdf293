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
//! ```text
//! reconciler.rs    the interface of planners
//! driver.rs        the loop; round.rs: one round of all planners
//! replicated.rs, global/, jobs.rs   which tasks a service should have, by its mode
//! runs/            schedules of jobs, and the results of their runs
//! steps.rs         pre_start steps
//! one_offs.rs      one-off commands
//! release/         the releases of a service, their states, and what an operator has set
//! update/          updates and rollbacks
//! handover/        replaces running tasks; drains
//! history/         revisions of stacks, and taking a whole stack back
//! health/          the state and the problems of a service
//! alerts/          which findings of the doctor become alerts, and when they end
//! forecast.rs      tasks of a planned change that would fit nowhere
//! restart.rs       restart policies: delay, attempts, window
//! comeback/        after an outage: the order of restarts, tasks that stay unhealthy, tasks on silent nodes
//! enforcer.rs      moves tasks off nodes that they do not fit any more
//! readdress.rs     replaces tasks whose network was moved, or that have a node's address
//! shared_network.rs   replaces tasks whose shared network namespace has lost its owner
//! rebalance/       spreads services evenly again
//! allocator/       subnets, addresses, ports
//! scheduler/       which node gets a task, or why none does
//! project_home.rs  the node on which a project runs
//! volumes/         where each slot has its data, and who still writes to it; backups, copies and moves
//! take_back.rs     tasks that a returning node keeps
//! obstacles.rs     what keeps a spec from running
//! removed_services.rs, orphans.rs   tasks of removed services, and of lost nodes
//! reaper/          deletes what is no longer needed
//! root_rotation.rs certificates from a new root
//! ```

pub mod alerts;
mod allocator;
mod comeback;
mod delays;
mod driver;
mod enforcer;
mod forecast;
mod global;
mod handover;
pub mod health;
mod history;
mod jobs;
mod new_task;
mod node_matcher;
mod obstacles;
pub mod one_offs;
mod orphans;
mod phases;
mod project_home;
mod readdress;
mod reaper;
mod rebalance;
mod reconciler;
mod release;
mod removed_services;
mod replacement;
mod replicated;
mod restart;
mod root_rotation;
mod round;
mod runs;
mod scheduler;
mod shared_network;
mod slots;
mod steps;
mod take_back;
mod update;
mod volumes;

#[cfg(test)]
mod world;

pub use allocator::{Allocator, clear_pool, overlapping, pools_are_covered, relocations};
pub use comeback::{is_on_standby, is_only_silent};
pub use delays::Delays;
pub use driver::Driver;
pub use enforcer::Enforcer;
pub use forecast::{stranded_by_drain, unplaceable};
pub use global::Global;
pub use handover::{Handovers, data_prevents_overlap};
pub use history::kept_revision;
pub use history::{
    NewRevision, Pruning, RolledBack, StackHistory, StackState, current_revision, default_target,
    is_pruned_at_once, keeps_history, last_good, original, record, recorded_spec, roll_back, service_changes,
    stack_state,
};
pub use jobs::Jobs;
pub use node_matcher::NodeMatcher;
pub use obstacles::{missing_reference, taken_port};
pub use orphans::Orphans;
pub use phases::planners;
pub use project_home::{ProjectOrigin, give_homes};
pub use readdress::Readdress;
pub use reaper::Reaper;
pub use rebalance::{Crowding, Move, Rebalance, moves};
pub use reconciler::{Plan, Reconciler};
pub use release::{
    DeployKind, NoRollback, PreStartSteps, Recovery, ReleaseStates, RollbackOptions, RollbackTarget,
    Transition, defer_taken_routes, depends_on, follows_rollback, inherited_pauses, is_migration_among,
    is_same_release, is_unproven, monitor_time, reached_spec, records_proof, release_state, releases_of,
    rollback_advice, rollback_target, runs_once, serving_release, stores_releases, waits_for_health,
    way_back,
};
pub use removed_services::RemovedServices;
pub use replicated::Replicated;
pub use restart::{Restart, dismiss_dead_replicas, failed_for_good, gave_up, should_restart};
pub use root_rotation::RootRotations;
pub use round::plan_once;
pub use runs::{Schedules, cancelled_tasks, current_run, started, unfinished_tasks};
pub use scheduler::{Filter, MissingResource, NodeUsage, Refusal, Refusals, Scheduler, Verdict, explain};
pub use shared_network::SharedNetworks;
pub use steps::{Steps, cancelled_step};
pub use take_back::readopt_tasks;
pub use update::{Staleness, Updater, judge_canary};
pub use volumes::{
    VolumeRecords, copied_files, fit_together, fits_elsewhere, groups, is_host_path, task_data, user_of,
};
