//! The API's calls that concern the daemon itself.

use skep_api::{DaemonCalls, HostCheck, HostError};
use skep_macros::boxed_async;
use skep_model::Finding;

use super::standalone::through;
use crate::node::{LocalNodeState, Node};
use crate::restart;

#[boxed_async]
impl DaemonCalls for Node {
    async fn check_host(&self, check: HostCheck) -> Vec<Finding> {
        super::doctor::check_here(self, check).await
    }

    async fn daemon_restart(&self) -> Result<String, HostError> {
        restart::restart(self).await
    }

    async fn daemon_drain(&self) -> Result<usize, HostError> {
        let Some(engine) = self.engine() else { return Ok(0) };
        let in_swarm = matches!(self.local_state(), LocalNodeState::Active(_))
            && self.member(|member| !member.removed).unwrap_or_default();
        tracing::info!("the node is stopping: its tasks move to other nodes");
        through(self, async move { Ok(engine.containers.drain(in_swarm).await) }).await
    }
}
