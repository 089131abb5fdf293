//! The states of a task, in the order in which a task passes through them.

use std::fmt;
use std::str::FromStr;

use crate::UnknownWord;

/// The state of a task. States are ordered, and a task only moves forward.
///
/// Names and meanings are those of Docker Swarm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
#[repr(u8)]
pub enum TaskState {
    /// Created by an orchestrator.
    #[default]
    New,
    /// The scheduler has found no node for it yet. The task's status says why.
    Pending,
    /// The scheduler has given it a node and addresses.
    Assigned,
    /// The node's agent has accepted it.
    Accepted,
    /// The node is pulling the image and creating the container.
    Preparing,
    /// The container is created. It starts once the desired state is past `Ready`.
    Ready,
    /// The container is starting, or is running but not healthy or reachable yet.
    Starting,
    /// The container runs.
    Running,
    /// The container exited by itself with exit code 0.
    Complete,
    /// The container was stopped because the desired state asked for it.
    Shutdown,
    /// The container exited with an error.
    Failed,
    /// The container could not be prepared, or the node no longer fits the task.
    Rejected,
    /// Only as a desired state: stop the task, then delete it.
    Remove,
    /// The node is gone for good.
    Orphaned,
}

/// The component that may write a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum StateOwner {
    /// Orchestrators, when they create a task.
    Orchestrator,
    Scheduler,
    /// The agent of the task's node.
    Agent,
    /// The dispatcher, and the code that removes nodes, for nodes that are gone.
    Dispatcher,
}

const ALL: [TaskState; 14] = [
    TaskState::New,
    TaskState::Pending,
    TaskState::Assigned,
    TaskState::Accepted,
    TaskState::Preparing,
    TaskState::Ready,
    TaskState::Starting,
    TaskState::Running,
    TaskState::Complete,
    TaskState::Shutdown,
    TaskState::Failed,
    TaskState::Rejected,
    TaskState::Remove,
    TaskState::Orphaned,
];

impl TaskState {
    /// Every state, in order.
    pub const fn all() -> &'static [Self] {
        &ALL
    }

    /// The state at this position in the order; this is the number stored on disk.
    pub fn from_index(index: u8) -> Option<Self> {
        ALL.get(usize::from(index)).copied()
    }

    /// The state's position in the order.
    pub const fn index(self) -> u8 {
        self as u8
    }

    /// Whether a task in this state may change to `next`. Tasks only move forward, and an ended task can only
    /// become `Orphaned`.
    pub fn may_become(self, next: Self) -> bool {
        next > self && next != Self::Remove && (!self.is_ended() || next == Self::Orphaned)
    }

    /// Whether a desired state may change to `next`. It only moves forward, and only to states that managers
    /// can desire.
    pub fn desired_may_become(self, next: Self) -> bool {
        next >= self && next.is_desirable()
    }

    /// Whether managers ever use this as a desired state.
    pub fn is_desirable(self) -> bool {
        matches!(self, Self::Ready | Self::Running | Self::Complete | Self::Shutdown | Self::Remove)
    }

    /// Whether the task has ended, so that none of its processes run.
    pub fn is_ended(self) -> bool {
        self >= Self::Complete
    }

    /// The component that writes this state.
    pub fn owner(self) -> StateOwner {
        match self {
            Self::New | Self::Remove => StateOwner::Orchestrator,
            Self::Pending | Self::Assigned => StateOwner::Scheduler,
            Self::Orphaned => StateOwner::Dispatcher,
            _ => StateOwner::Agent,
        }
    }

    /// The state's name in Docker's API.
    pub const fn word(self) -> &'static str {
        match self {
            Self::New => "new",
            Self::Pending => "pending",
            Self::Assigned => "assigned",
            Self::Accepted => "accepted",
            Self::Preparing => "preparing",
            Self::Ready => "ready",
            Self::Starting => "starting",
            Self::Running => "running",
            Self::Complete => "complete",
            Self::Shutdown => "shutdown",
            Self::Failed => "failed",
            Self::Rejected => "rejected",
            Self::Remove => "remove",
            Self::Orphaned => "orphaned",
        }
    }
}

impl fmt::Display for TaskState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(self.word())
    }
}

impl FromStr for TaskState {
    type Err = UnknownWord;

    fn from_str(word: &str) -> Result<Self, UnknownWord> {
        ALL.into_iter().find(|state| state.word() == word).ok_or_else(|| UnknownWord {
            word: word.into(),
            known: "new, pending, assigned, accepted, preparing, ready, starting, running, complete, shutdown, \
                    failed, rejected, remove, orphaned",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_and_indexes_read_back() {
        for &state in TaskState::all() {
            assert_eq!(state.word().parse::<TaskState>().unwrap(), state);
            assert_eq!(TaskState::from_index(state.index()), Some(state));
        }
        assert_eq!(TaskState::from_index(14), None);
    }

    #[test]
    fn a_task_never_moves_back_and_an_ended_one_only_to_orphaned() {
        for &from in TaskState::all() {
            for &to in TaskState::all() {
                if from.may_become(to) {
                    assert!(to > from);
                    assert!(!from.is_ended() || to == TaskState::Orphaned, "{from} -> {to}");
                }
            }
        }
        assert!(TaskState::Running.may_become(TaskState::Failed));
        assert!(!TaskState::Failed.may_become(TaskState::Rejected));
    }

    #[test]
    fn a_desired_state_only_moves_forward() {
        assert!(TaskState::Ready.desired_may_become(TaskState::Running));
        assert!(!TaskState::Shutdown.desired_may_become(TaskState::Running));
        assert!(!TaskState::Ready.desired_may_become(TaskState::Failed));
    }
}
