//! Finds out whether the swarm has a leader that works.

use std::time::Duration;

use skep_runtime::Env;

use crate::host::swarm::SwarmHost;

/// Longer than an election takes.
const PATIENCE: Duration = Duration::from_secs(3);

/// Whether this node is a manager and reaches a leader that has a majority. Raft's own state does not tell: a manager
/// names its last leader until another one is elected.
pub async fn is_led(swarm: &dyn SwarmHost, env: &Env) -> bool {
    matches!(env.timeout(PATIENCE, swarm.read_barrier()).await, Ok(Ok(())))
}
