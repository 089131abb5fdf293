//! What requests about nodes need apart from their intents.

use skep_intent::nodes::quorum_guard;
use skep_model::{NodeId, NodeState, deadlines};
use skep_store::View;

use super::ControlApi;

impl ControlApi {
    /// After a change of leader, waits until the other managers have connected to the new one. Until then
    /// nobody knows whether this manager can be spared, so a demotion calls it first.
    pub async fn until_managers_are_known(&self, reference: &str) {
        if !self.until_connected(|view| !quorum_guard::is_unsettled(view, reference)).await {
            tracing::info!("some managers have not connected to the new leader; they count as lost");
        }
    }

    /// Waits a while if this node has not connected to the new leader yet.
    pub async fn until_node_is_known(&self, reference: &str) {
        let is_unknown =
            |view: &View| view.find_node(reference).is_ok_and(|node| node.status.state == NodeState::Unknown);
        if !self.until_connected(|view| !is_unknown(view)).await {
            tracing::info!(node = reference, "the node has not connected to the new leader");
        }
    }

    /// Waits for a state for as long as nodes take to connect, and returns whether it has come.
    async fn until_connected(&self, is_there: impl Fn(&View) -> bool) -> bool {
        self.until(deadlines::MANAGERS_CONNECTED, is_there).await
    }

    /// Waits for a state, and returns whether it has come in time.
    pub async fn until(&self, limit: std::time::Duration, is_there: impl Fn(&View) -> bool) -> bool {
        let reached = async {
            let mut seen = 0;
            while !is_there(&self.view()) {
                seen = self.store().version().changed(seen).await.0;
            }
        };
        self.env.timeout(limit, reached).await.is_ok()
    }

    /// A warning about what happens to the swarm if this node leaves; none if the node is not a manager.
    pub fn leave_warning(&self, node: NodeId) -> Option<String> {
        quorum_guard::warning(&self.view(), node)
    }
}
