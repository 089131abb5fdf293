//! For tests with several managers in one process: a transport whose links can be cut.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use skep_macros::boxed_async;

use crate::{RaftMessage, RaftNode, Transport, TransportError};

/// The network between the nodes of one process. Clones share it. Messages are encoded and decoded as on a
/// real network.
#[derive(Clone, Debug, Default)]
pub struct MemoryNetwork {
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    nodes: BTreeMap<u64, RaftNode>,
    cut: BTreeSet<(u64, u64)>,
}

impl MemoryNetwork {
    /// The transport of one node.
    #[must_use]
    pub fn transport(&self) -> Arc<dyn Transport> {
        Arc::new(self.clone())
    }

    /// Makes a node reachable under its id, replacing an earlier node with that id.
    pub fn attach(&self, id: u64, node: RaftNode) {
        self.state.lock().nodes.insert(id, node);
    }

    /// Makes a node unreachable for good, as when its process ended.
    pub fn detach(&self, id: u64) {
        self.state.lock().nodes.remove(&id);
    }

    /// Cuts or heals the link between two nodes, both ways.
    pub fn set_cut(&self, one: u64, other: u64, cut: bool) {
        let mut state = self.state.lock();
        for link in [(one, other), (other, one)] {
            if cut {
                state.cut.insert(link)
            } else {
                state.cut.remove(&link)
            };
        }
    }

    fn reach(&self, from: u64, target: u64) -> Result<RaftNode, TransportError> {
        let state = self.state.lock();
        if state.cut.contains(&(from, target)) {
            return Err(TransportError::Unreachable("the link is cut".to_owned()));
        }
        state
            .nodes
            .get(&target)
            .cloned()
            .ok_or_else(|| TransportError::Unreachable("no such node".to_owned()))
    }
}

#[boxed_async]
impl Transport for MemoryNetwork {
    async fn call(
        &self,
        target: u64,
        _address: &str,
        message: RaftMessage,
    ) -> Result<Vec<u8>, TransportError> {
        let node = self.reach(message.from, target)?;
        let message = RaftMessage::decode(&message.encode())
            .ok_or_else(|| TransportError::Failed("the message was garbled".to_owned()))?;
        let answer = node.receive(&message).await;
        // The answer takes the same link back.
        self.reach(target, message.from)?;
        Ok(answer)
    }
}
