//! Calls to other nodes, for example for logs and commands in their containers.

use skep_api::{HostError, HostErrorKind};
use skep_manager::relay::{RelayCallError, call};
use skep_model::{CallPiece, NodeCall, NodeId};
use skep_runtime::{Duplex, Env};

use crate::member::running::Member;
use crate::state::local::LocalState;

/// Calls another node through the leader.
pub(crate) async fn ask(
    env: &Env,
    state: &LocalState,
    node: NodeId,
    what: NodeCall,
) -> Result<Duplex<CallPiece>, HostError> {
    if let Some(call) = state.member(|member| member.manager.as_ref()?.call_node(node, &what)).flatten() {
        return call.begun(env).await.map_err(refused);
    }
    let Some(contacts) = state.member(Member::contacts) else {
        return Err(HostError::new(HostErrorKind::NotInSwarm, "this node is not part of a swarm"));
    };
    call(env, &contacts, node, &what).await.map_err(refused)
}

fn refused(error: RelayCallError) -> HostError {
    let kind = match &error {
        RelayCallError::Refused { missing: true, .. } => HostErrorKind::NotFound,
        RelayCallError::Refused { missing: false, .. } => HostErrorKind::Internal,
        RelayCallError::NoManager(_) | RelayCallError::Silent => HostErrorKind::Unavailable,
    };
    let exit_code = match &error {
        RelayCallError::Refused { exit_code, .. } => *exit_code,
        _ => None,
    };
    HostError::new(kind, error).with_exit_code(exit_code)
}
