//! The API's calls that start, join and leave swarms.

use std::sync::Arc;

use skep_api::{HostError, MembershipHost, Upload};
use skep_macros::boxed_async;
use skep_node_base::membership::{init, join, leave, restore, unlock};
use skep_node_base::state::node::Node;
use skep_rest::{SwarmInit, SwarmJoin};

/// Changes this node's place in a swarm.
#[derive(Debug)]
pub(crate) struct NodeMembership {
    pub(crate) node: Arc<Node>,
}

#[boxed_async]
impl MembershipHost for NodeMembership {
    async fn swarm_init(&self, request: SwarmInit) -> Result<String, HostError> {
        Box::pin(init::init(&self.node, request)).await
    }

    async fn swarm_join(&self, request: SwarmJoin) -> Result<(), HostError> {
        join::join(&self.node, request).await
    }

    async fn swarm_restore(&self, backup: Upload, advertise: &str) -> Result<String, HostError> {
        restore::restore(&self.node, backup, advertise).await
    }

    async fn swarm_unlock(&self, key: String) -> Result<(), HostError> {
        unlock::unlock(&self.node, key).await
    }

    async fn swarm_leave(&self, force: bool) -> Result<(), HostError> {
        leave::leave(&self.node, force).await
    }
}
