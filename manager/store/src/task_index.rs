//! Indexes of tasks, and task counts.

use std::cmp::Reverse;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use imbl::{OrdMap, OrdSet};
use skep_model::{NetworkId, NodeId, ServiceId, Task, TaskError, TaskId, TaskNetwork, TaskState, Timestamp};

use crate::index::{recount, rekey};
use crate::task_counts::TaskCounts;

/// The indexes that planners need. With them, the cost of a plan depends on what has changed, not on the
/// number of tasks.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct TaskIndexes {
    /// All tasks by service, sorted by slot.
    pub(crate) by_service: OrdSet<(ServiceId, u32, TaskId)>,
    /// All tasks by node.
    pub(crate) by_node: OrdSet<(NodeId, TaskId)>,
    /// Wanted tasks that wait for the scheduler: by service and spec version, then by reason
    /// ([`waiting_mark`]), then by slot.
    pub(crate) waiting: OrdSet<(ServiceId, u64, u32, u32, TaskId)>,
    /// Number of tasks with each spec version, wanted or not.
    pub(crate) versions: OrdMap<(ServiceId, u64), u32>,
    pub(crate) wanted_by_node: OrdSet<(NodeId, TaskId)>,
    /// Wanted tasks by slot, and within a slot by node.
    pub(crate) wanted: OrdSet<(ServiceId, u32, Option<NodeId>, TaskId)>,
    /// Number of wanted tasks with each spec version.
    pub(crate) wanted_versions: OrdMap<(ServiceId, u64), u32>,
    /// Wanted tasks for the restart supervisor: those that ended without completing, and those that wait to
    /// be started.
    pub(crate) unsettled: OrdSet<(ServiceId, TaskId)>,
    /// Wanted tasks that have not ended and share the network namespace of another one.
    pub(crate) sharing_network: OrdSet<(ServiceId, TaskId)>,
    /// Failed and rejected tasks by service, oldest failure first.
    pub(crate) failed: OrdSet<(ServiceId, Timestamp, TaskId)>,
    /// Tasks with desired state `Shutdown`, which remain visible as history.
    pub(crate) retired: OrdSet<(ServiceId, TaskId)>,
    /// Tasks that can be deleted: nothing of them is left on any node, and they are not needed as history.
    pub(crate) doomed: OrdSet<(ServiceId, TaskId)>,
    /// Number of ended tasks in the history of each slot, if any. For a global service, each node is a slot.
    pub(crate) history: OrdMap<Slot, u32>,
    /// The same, largest number first.
    pub(crate) history_order: OrdSet<(Reverse<u32>, Slot)>,
    /// Number of tasks by node, service and spec version that use a node's resources.
    pub(crate) on_node: OrdMap<(NodeId, ServiceId, u64), u32>,
    /// Number of tasks that have not ended by node and network.
    pub(crate) node_networks: OrdMap<(NodeId, NetworkId), u32>,
    /// Number of tasks by service and node that use the node.
    pub(crate) service_on_node: OrdMap<(ServiceId, NodeId), u32>,
    /// How many of those are no longer wanted.
    pub(crate) stopping_on_node: OrdMap<(ServiceId, NodeId), u32>,
    /// Number of wanted tasks that a slot has beyond the first, as during a handover.
    pub(crate) overlapping: OrdMap<Slot, u32>,
    /// Number of tasks that use each node.
    pub(crate) node_active: OrdMap<NodeId, u32>,
    /// Task counts of each service.
    pub(crate) counts: OrdMap<ServiceId, TaskCounts>,
}

/// A slot: the service, the slot number and, for a global service, the node.
pub(crate) type Slot = (ServiceId, u32, Option<NodeId>);

/// The slot of a task.
pub(crate) fn slot_of(task: &Task) -> Slot {
    (task.service, task.slot, task.node.filter(|_| task.slot == 0))
}

impl TaskIndexes {
    /// Updates the indexes after a change of one task.
    pub(crate) fn change(&mut self, before: Option<&Task>, after: Option<&Task>) {
        let Some(service) = after.or(before).map(|task| task.service) else { return };
        if before.is_some_and(|task| task.service != service) {
            self.change(before, None);
            self.change(None, after);
            return;
        }
        let both = [before, after];
        let keys = |key: fn(&Task) -> Option<(ServiceId, TaskId)>| both.map(|task| key(task?));
        let [old, new] = both.map(|task| task.map(|task| (service, task.slot, task.id)));
        rekey(&mut self.by_service, old, new);
        let [old, new] = both.map(|task| Some((task?.node?, task?.id)));
        rekey(&mut self.by_node, old, new);
        let [old, new] = both.map(|task| waiting_key(task?));
        rekey(&mut self.waiting, old, new);
        let [old, new] = both.map(|task| Some((service, task?.spec_version)));
        recount(&mut self.versions, old, new);
        let [old, new] = keys(|task| is_unsettled(task).then_some((task.service, task.id)));
        rekey(&mut self.unsettled, old, new);
        let [old, new] = keys(|task| shares_network(task).then_some((task.service, task.id)));
        rekey(&mut self.sharing_network, old, new);
        let [old, new] = both.map(|task| task.filter(|task| is_failed(task)));
        let [old, new] = [old, new].map(|task| Some((service, task?.status.at, task?.id)));
        rekey(&mut self.failed, old, new);
        let [old, new] =
            keys(|task| (task.desired == TaskState::Shutdown).then_some((task.service, task.id)));
        rekey(&mut self.retired, old, new);
        let [old, new] = keys(|task| is_doomed(task).then_some((task.service, task.id)));
        rekey(&mut self.doomed, old, new);
        let [old, new] = both.map(|task| task.filter(|task| is_history(task)).map(slot_of));
        if old != new {
            old.into_iter().for_each(|slot| self.change_history(slot, -1));
            new.into_iter().for_each(|slot| self.change_history(slot, 1));
        }
        self.change_networks(both);
        self.change_use(both);
        self.change_counts(service, both);
    }

    /// Updates the networks of nodes.
    fn change_networks(&mut self, both: [Option<&Task>; 2]) {
        let places = both.map(|task| {
            let task = task.filter(|task| !task.status.state.is_ended())?;
            Some((task.node?, &*task.networks))
        });
        if places[0] == places[1] {
            return;
        }
        let keys = |(node, networks): (NodeId, &[TaskNetwork])| {
            networks.iter().map(move |place| (node, place.network)).collect::<Vec<_>>()
        };
        let [old, new] = places.map(|place| place.map(keys).unwrap_or_default());
        old.into_iter().for_each(|key| recount(&mut self.node_networks, Some(key), None));
        new.into_iter().for_each(|key| recount(&mut self.node_networks, None, Some(key)));
    }

    /// Updates the indexes of the tasks that use nodes.
    fn change_use(&mut self, both: [Option<&Task>; 2]) {
        let using = both.map(|task| task.filter(|task| task.is_assigned() && !task.status.state.is_ended()));
        let [old, new] = using.map(|task| Some((task?.node?, task?.service, task?.spec_version)));
        recount(&mut self.on_node, old, new);
        let [old, new] = using.map(|task| Some((task?.service, task?.node?)));
        recount(&mut self.service_on_node, old, new);
        let stopping = using.map(|task| task.filter(|task| !task.is_wanted()));
        let [old, new] = stopping.map(|task| Some((task?.service, task?.node?)));
        recount(&mut self.stopping_on_node, old, new);
        let [old, new] = using.map(|task| task?.node);
        recount(&mut self.node_active, old, new);
    }

    /// Updates the indexes of wanted tasks, and the counts.
    fn change_counts(&mut self, service: ServiceId, both: [Option<&Task>; 2]) {
        let known = self.counts.get(&service).copied().unwrap_or_default();
        let mut counts = known;
        both[0].into_iter().for_each(|task| counts.subtract(task));
        both[1].into_iter().for_each(|task| counts.add(task));
        let wanted = both.map(|task| task.filter(|task| task.is_wanted()));
        let [old, new] = wanted.map(|task| Some((service, task?.spec_version)));
        recount(&mut self.wanted_versions, old, new);
        let [old, new] = wanted.map(|task| Some((task?.node?, task?.id)));
        rekey(&mut self.wanted_by_node, old, new);
        let [old, new] = wanted.map(|task| Some((service, task?.slot, task?.node, task?.id)));
        if old != new {
            old.map(|key| self.wanted.remove(&key));
            let [left, taken] = wanted.map(|task| task.map(slot_of).filter(|slot| !self.has_wanted(*slot)));
            let [from, to] = wanted.map(|task| task.map(slot_of));
            recount(&mut self.overlapping, from.filter(|_| left.is_none()), to.filter(|_| taken.is_none()));
            left.into_iter().for_each(|slot| counts.drop_slot(slot.2));
            taken.into_iter().for_each(|slot| counts.add_slot(slot.2));
            new.map(|key| self.wanted.insert(key));
        }
        if counts == TaskCounts::default() {
            self.counts.remove(&service);
        } else if counts != known {
            self.counts.insert(service, counts);
        }
    }

    /// Whether a slot has a wanted task.
    fn has_wanted(&self, (service, slot, node): Slot) -> bool {
        let first = (service, slot, node.filter(|_| slot == 0), TaskId::new(0));
        let found = self.wanted.range(first..).next();
        found.is_some_and(|&(other, number, on, _)| {
            (other, number) == (service, slot) && (slot != 0 || on == node)
        })
    }

    fn change_history(&mut self, slot: Slot, by: i32) {
        let before = self.history.get(&slot).copied().unwrap_or(0);
        let after = before.saturating_add_signed(by);
        self.history_order.remove(&(Reverse(before), slot));
        if after == 0 {
            self.history.remove(&slot);
        } else {
            self.history.insert(slot, after);
            self.history_order.insert((Reverse(after), slot));
        }
    }
}

fn waiting_key(task: &Task) -> Option<(ServiceId, u64, u32, u32, TaskId)> {
    let waits = task.is_wanted() && task.status.state <= TaskState::Pending;
    // A task with a fixed node has its own reason for waiting. The same is true for a task that has addresses
    // already.
    let alike = task.node.is_none() && task.networks.is_empty();
    let mark = if alike { task.status.error.as_deref().map_or(0, waiting_mark) } else { 0 };
    waits.then_some((task.service, task.spec_version, mark, task.slot, task.id))
}

/// A hash of the cause for which a task waits. 0 stands for a task that has not been examined yet.
pub fn waiting_mark(error: &TaskError) -> u32 {
    (BuildHasherDefault::<DefaultHasher>::new().hash_one(error.cause()) as u32).max(1)
}

fn is_unsettled(task: &Task) -> bool {
    let waits = task.status.state.is_ended() || task.desired == TaskState::Ready;
    task.is_wanted() && waits && !task.is_done()
}

fn shares_network(task: &Task) -> bool {
    task.network_of.is_some() && task.is_wanted() && !task.status.state.is_ended()
}

fn is_failed(task: &Task) -> bool {
    matches!(task.status.state, TaskState::Failed | TaskState::Rejected)
}

/// Whether a task can be deleted: it was to be removed and has ended, or it was dismissed before it was
/// handed to a node.
fn is_doomed(task: &Task) -> bool {
    let nowhere = !task.is_assigned() && !task.status.state.is_ended();
    match task.desired {
        TaskState::Remove => nowhere || task.status.state.is_ended(),
        TaskState::Shutdown => nowhere,
        _ => false,
    }
}

fn is_history(task: &Task) -> bool {
    task.desired == TaskState::Shutdown && task.status.state.is_ended()
}
