//! This node's place in a swarm: outside, starting, locked, failed, or a running member.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_model::NodeId;

use crate::member::running::Member;

/// Holds the [`LocalNodeState`], and the member while there is one.
#[derive(Debug, Default)]
pub struct LocalState {
    current: Mutex<LocalNodeState>,
    /// Held while the node enters or leaves a swarm, so that only one such change runs at a time.
    pub(crate) changing: tokio::sync::Mutex<()>,
}

/// The node's state with regard to swarms.
#[derive(Clone, Debug, Default)]
pub enum LocalNodeState {
    #[default]
    Inactive,
    Starting(NodeId),
    Error(NodeId, String),
    /// A member whose keys are locked. Its containers run.
    Locked(NodeId),
    /// A running member. The cell allows taking it out as a whole.
    Active(Arc<Mutex<Option<Member>>>),
}

impl LocalState {
    pub fn get(&self) -> LocalNodeState {
        self.current.lock().clone()
    }

    pub(crate) fn set(&self, state: LocalNodeState) {
        *self.current.lock() = state;
    }

    /// Takes the member out, if there is one. The node is then outside a swarm.
    pub(crate) fn take(&self) -> Option<Member> {
        let LocalNodeState::Active(cell) = std::mem::take(&mut *self.current.lock()) else { return None };
        let mut cell = cell.lock();
        cell.take()
    }

    /// Calls `read` with the member, if there is one.
    pub fn member<T>(&self, read: impl FnOnce(&Member) -> T) -> Option<T> {
        let LocalNodeState::Active(cell) = self.get() else { return None };
        let cell = cell.lock();
        cell.as_ref().map(read)
    }

    /// Calls `change` with the member, if there is one.
    pub(crate) fn change_member<T>(&self, change: impl FnOnce(&mut Member) -> T) -> Option<T> {
        let LocalNodeState::Active(cell) = self.get() else { return None };
        let mut cell = cell.lock();
        cell.as_mut().map(change)
    }
}
