//! The order of the planners. Each sees what those before it have decided, so a new service gets its tasks, and the tasks their
//! nodes, in one round and one transaction.

use skep_model::Timestamp;

use crate::restarts::comeback::UnhealthyTasks;
use crate::volumes::groups::VolumeGroups;
use crate::{
    Allocator, Enforcer, Global, Handovers, Jobs, Orphans, Pruning, Readdress, Reaper, Rebalance, Reconciler,
    Recovery, ReleaseStates, RemovedServices, Replicated, Restart, RootRotations, Scheduler, Schedules,
    SharedNetworks, StackHistory, Steps, Updater, VolumeRecords,
};

type Phase = Vec<Box<dyn Reconciler>>;

/// All planners, in the order in which a round runs them. `leading_since` is when this leader took over.
pub fn planners(leading_since: Timestamp) -> Vec<Box<dyn Reconciler>> {
    let phases = [
        stocktaking(),
        eviction(),
        orchestration(),
        rollout(leading_since),
        restarts(),
        placement(leading_since),
        upkeep(),
    ];
    phases.into_iter().flatten().collect()
}

/// Establishes what all others rely on: which services are gone, which releases work, and where the data is.
fn stocktaking() -> Phase {
    vec![Box::new(RemovedServices), Box::new(ReleaseStates), Box::new(VolumeRecords), Box::new(VolumeGroups)]
}

/// Replaces the tasks that should not stay where they are.
fn eviction() -> Phase {
    vec![Box::new(Rebalance), Box::new(Enforcer), Box::new(Readdress), Box::new(SharedNetworks)]
}

/// Gives each service as many slots as its mode asks for.
fn orchestration() -> Phase {
    vec![Box::new(Replicated), Box::new(Global), Box::new(Schedules), Box::new(Jobs), Box::new(Steps)]
}

/// Brings the slots to the wanted release, or back to the proven one. Releases are judged again, since an update may just have ended.
fn rollout(leading_since: Timestamp) -> Phase {
    vec![Box::new(Updater { leading_since }), Box::new(ReleaseStates), Box::new(Recovery)]
}

/// Replaces the failed tasks that no update has taken care of, and starts the replacements whose time has come.
fn restarts() -> Phase {
    vec![Box::new(UnhealthyTasks), Box::new(Restart)]
}

/// Gives new tasks their ports, addresses and nodes. Pruning comes first, because it frees ports. Handovers come last, because an
/// old task may stop only when it is known whether its successor has a node.
fn placement(leading_since: Timestamp) -> Phase {
    vec![Box::new(Pruning), Box::new(Allocator), Box::new(Scheduler), Box::new(Handovers { leading_since })]
}

/// Records how deployments have ended, deletes what is no longer needed, and has certificates renewed.
fn upkeep() -> Phase {
    vec![Box::new(Orphans), Box::new(StackHistory), Box::new(Reaper), Box::new(RootRotations)]
}
