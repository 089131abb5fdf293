//! The interface of planners, and the plans that they return.

use std::collections::BTreeSet;

use skep_model::{Change, Kind, NodeId, ServiceId, Timestamp, limits};
use skep_store::View;

/// Maximum number of objects that one round changes. The next round follows immediately with the rest.
pub(crate) const ROUND_OBJECTS_MAX: usize = limits::TRANSACTION_CHANGES_MAX / 2;
/// Maximum number of groups that one planner plans per round: as many as can be written.
const PLAN_GROUPS_MAX: usize = ROUND_OBJECTS_MAX * 3 / 4;
/// Maximum number of changed nodes that a planner checks one by one. With more, a look at the whole is cheaper.
pub(crate) const SINGLE_NODES_MAX: usize = 64;

/// A planner. It decides but does not act: the same view and time always give the same plan.
pub trait Reconciler: Send + Sync {
    /// The planner's name in logs.
    fn name(&self) -> &'static str;

    /// The kinds of objects whose changes can lead to a new plan.
    fn watches(&self) -> &'static [Kind];

    /// Returns what to change now, and when to run again even if nothing changes.
    ///
    /// A plan holds about as much as one round can write ([`Plan::room`]), small services first. The rest is
    /// planned in later rounds from the state at that time. Work on a large service thus costs time only in
    /// proportion to its size, and other services do not have to wait for it.
    fn plan(&self, view: &View, now: Timestamp) -> Plan;

    /// The same plan, for a planner that had nothing to do or to wait for at the store version `settled`. It may
    /// skip what has not changed since. 0 means that no such version is known.
    fn plan_since(&self, view: &View, now: Timestamp, _settled: u64) -> Plan {
        self.plan(view, now)
    }
}

/// The services to check for a planner that looks at each service's tasks and the nodes that they use. None
/// means all.
pub(crate) fn services_to_check(view: &View, settled: u64) -> Option<BTreeSet<ServiceId>> {
    let mut services = view.services_changed_since(settled)?;
    let nodes = view.nodes_changed_since(settled).filter(|nodes| nodes.len() <= SINGLE_NODES_MAX)?;
    let changed = |id: &NodeId| view.node(*id).is_none_or(|node| node.meta.version > settled);
    for node in nodes.into_iter().filter(changed) {
        services.extend(view.specs_on_node(node).map(|(service, ..)| service));
    }
    Some(services)
}

/// The decisions of one planner.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// Groups of changes. Each group is written as a whole, but different groups may be written in different
    /// transactions.
    pub groups: Vec<Vec<Change>>,
    /// When to plan again even if nothing changes, for example at the end of a restart delay.
    pub wake_at: Option<Timestamp>,
}

impl Plan {
    /// Whether this much time has passed since `start`. If not, the planners run again when it has.
    pub(crate) fn has_passed(&mut self, start: Timestamp, time: std::time::Duration, now: Timestamp) -> bool {
        let Some(end) = start.wait_end(time, now) else { return true };
        self.wake(end);
        false
    }

    /// Adds a group of changes, unless it is empty.
    pub fn group(&mut self, changes: impl IntoIterator<Item = Change>) {
        let group: Vec<Change> = changes.into_iter().collect();
        if !group.is_empty() {
            self.groups.push(group);
        }
    }

    /// Adds changes to the first group, because the rest of the plan depends on them.
    pub(crate) fn begin_with(&mut self, changes: Vec<Change>) {
        match self.groups.first_mut() {
            Some(first) => first.extend(changes),
            None => self.group(changes),
        }
    }

    /// Requests another run at `moment` or earlier.
    pub fn wake(&mut self, moment: Timestamp) {
        self.wake_at = Some(self.wake_at.map_or(moment, |earlier| earlier.min(moment)));
    }

    /// How many more groups are worth planning in this round.
    pub(crate) fn room(&self) -> usize {
        PLAN_GROUPS_MAX.saturating_sub(self.groups.len())
    }

    /// Whether further changes have to wait for another round.
    pub(crate) fn is_full(&self) -> bool {
        self.room() == 0
    }
}
