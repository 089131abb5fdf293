//! Connects users' calls with the nodes that should answer them.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use skep_model::{CallId, CallPiece, NodeCall, NodeId, RelayedCall, deadlines};
use skep_runtime::{Duplex, Env};

/// Maximum number of messages queued in each direction.
const PIECES_QUEUED: usize = 16;

/// A call that its node has not joined yet.
#[derive(Debug)]
struct PendingCall {
    call: NodeCall,
    /// Number of the call. Sessions use it to announce each call only once.
    number: u64,
    line: Duplex<CallPiece>,
}

/// The calls that are waiting for their nodes.
#[derive(Debug, Default)]
pub(crate) struct CallQueue {
    state: Mutex<QueueState>,
}

#[derive(Debug, Default)]
struct QueueState {
    waiting: BTreeMap<(NodeId, CallId), PendingCall>,
    /// The number of the latest call.
    newest: u64,
}

impl CallQueue {
    /// Adds a call to a node and returns the caller's end of the line. If the node does not join in time, the call
    /// is dropped and the line closes without an answer.
    pub(crate) fn open(&self, id: CallId, node: NodeId, call: NodeCall) -> Duplex<CallPiece> {
        let (own, line) = Duplex::new(PIECES_QUEUED);
        let mut state = self.state.lock();
        state.newest += 1;
        let number = state.newest;
        state.waiting.insert((node, id), PendingCall { call, number, line });
        own
    }

    /// Drops a call if its node has not joined it in time.
    pub(crate) async fn give_up(&self, env: &Env, node: NodeId, id: CallId) {
        env.sleep(deadlines::RELAY_JOINED).await;
        self.state.lock().waiting.remove(&(node, id));
    }

    /// The number of the latest call to any node, and the calls to a node after the one with this number.
    pub(crate) fn delta(&self, node: NodeId, after: u64) -> (u64, Vec<RelayedCall>) {
        let state = self.state.lock();
        let own = state.waiting.range((node, CallId::new(0))..=(node, CallId::new(u128::MAX)));
        let mut new: Vec<_> = own.filter(|(_, each)| each.number > after).collect();
        new.sort_unstable_by_key(|(_, each)| each.number);
        let calls = new.into_iter().map(|((_, id), each)| RelayedCall { id: *id, call: each.call.clone() });
        (state.newest, calls.collect())
    }

    /// The node's end of a call. None if the call is for another node or was dropped.
    pub(crate) fn join(&self, node: NodeId, id: CallId) -> Option<Duplex<CallPiece>> {
        self.state.lock().waiting.remove(&(node, id)).map(|each| each.line)
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{LogQuery, TaskId};

    use super::*;

    #[tokio::test]
    async fn a_node_hears_of_each_call_once_and_joins_its_own() {
        let queue = CallQueue::default();
        let (one, other) = (NodeId::new(1), NodeId::new(2));
        let logs = |task| NodeCall::Logs(TaskId::new(task), LogQuery::default());
        let mut caller = queue.open(CallId::new(7), one, logs(3));
        let (seen, calls) = queue.delta(one, 0);
        assert_eq!(calls, [RelayedCall { id: CallId::new(7), call: logs(3) }]);
        assert_eq!(queue.delta(one, seen).1, []);
        assert_eq!(queue.delta(other, 0).1, []);
        assert!(queue.join(other, CallId::new(7)).is_none());
        let mut node = queue.join(one, CallId::new(7)).unwrap();
        assert!(queue.join(one, CallId::new(7)).is_none());
        node.outgoing.send(CallPiece::Begun).await.unwrap();
        caller.outgoing.send(CallPiece::InputEnd).await.unwrap();
        assert_eq!(
            (caller.incoming.recv().await, node.incoming.recv().await),
            (Some(CallPiece::Begun), Some(CallPiece::InputEnd))
        );
        drop(node);
        assert_eq!(caller.incoming.recv().await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_does_not_join_ends_the_call() {
        let queue = CallQueue::default();
        let id = CallId::new(7);
        let mut caller = queue.open(id, NodeId::new(1), NodeCall::Logs(TaskId::new(1), LogQuery::default()));
        queue.give_up(&Env::real(), NodeId::new(1), id).await;
        assert_eq!(caller.incoming.recv().await, None);
    }
}
