//! Numbers of tasks per service.

use skep_model::{NodeId, Task, TaskState};

/// Numbers of a service's tasks in different states.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TaskCounts {
    pub all: u32,
    /// Wanted tasks, whatever their state.
    pub wanted: u32,
    /// Slots with a wanted task. For a global service, each node counts as a slot.
    pub slots: u32,
    /// For a global service, the sum of the marks of these nodes ([`place_mark`]).
    pub places: u64,
    /// Wanted tasks that are running.
    pub running: u32,
    /// Wanted tasks that have completed successfully. For a job, these are the completions of the current
    /// run.
    pub complete: u32,
    /// Wanted tasks that have not been assigned to a node yet.
    pub unplaced: u32,
    /// Wanted tasks that were not ready in time, and are left running.
    pub overdue: u32,
}

impl TaskCounts {
    pub(crate) fn add(&mut self, task: &Task) {
        let [wanted, running, complete, unplaced, overdue] = shares(task);
        self.all += 1;
        self.wanted += wanted;
        self.running += running;
        self.complete += complete;
        self.unplaced += unplaced;
        self.overdue += overdue;
    }

    pub(crate) fn subtract(&mut self, task: &Task) {
        let [wanted, running, complete, unplaced, overdue] = shares(task);
        self.all = self.all.saturating_sub(1);
        self.wanted = self.wanted.saturating_sub(wanted);
        self.running = self.running.saturating_sub(running);
        self.complete = self.complete.saturating_sub(complete);
        self.unplaced = self.unplaced.saturating_sub(unplaced);
        self.overdue = self.overdue.saturating_sub(overdue);
    }

    /// Counts one more slot with a wanted task; `node` is the node for a global service.
    pub(crate) fn add_slot(&mut self, node: Option<NodeId>) {
        self.slots += 1;
        self.places = self.places.wrapping_add(node.map_or(0, place_mark));
    }

    /// The reverse of [`Self::add_slot`].
    pub(crate) fn drop_slot(&mut self, node: Option<NodeId>) {
        self.slots = self.slots.saturating_sub(1);
        self.places = self.places.wrapping_sub(node.map_or(0, place_mark));
    }
}

/// Whether a task counts as wanted, running, complete, unplaced and overdue, as 0 or 1.
fn shares(task: &Task) -> [u32; 5] {
    let state = task.status.state;
    let all = [
        true,
        state == TaskState::Running,
        state == TaskState::Complete,
        !task.is_assigned(),
        task.is_overdue(),
    ];
    all.map(|counts| u32::from(counts && task.is_wanted()))
}

/// A hash of a node's id. Two different sets of nodes have the same sum of marks only with a probability of
/// 2^-64. This allows checking that a global service runs on the right nodes without looking at its tasks.
pub fn place_mark(node: NodeId) -> u64 {
    let id = node.value();
    crate::mark::mix(id as u64 ^ (id >> 64) as u64)
}
