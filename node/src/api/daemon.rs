//! The API's calls that concern the daemon itself.

use skep_api::{DaemonCalls, HostCheck, HostError};
use skep_macros::boxed_async;
use skep_model::Finding;

use super::containers::lifecycle::through;
use crate::state::node::Node;
use crate::state::successor;

#[boxed_async]
impl DaemonCalls for Node {
    async fn check_host(&self, check: HostCheck) -> Vec<Finding> {
        super::doctor::check_here(self, check).await
    }

    async fn daemon_restart(&self) -> Result<String, HostError> {
        successor::restart(self).await
    }

    async fn daemon_drain(&self) -> Result<usize, HostError> {
        let Some(engine) = self.engine() else { return Ok(0) };
        let swarm = self.member(|member| (!member.removed).then(|| member.swarm.clone())).flatten();
        tracing::info!("the node is stopping: its tasks move to other nodes");
        through(self, async move { Ok(engine.containers.drain(swarm).await) }).await
    }
}
