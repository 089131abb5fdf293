//! Calls to other nodes, for example for logs and commands in their containers.

use skep_api::{HostError, HostErrorKind};
use skep_manager::relay::{RelayCallError, call, call_directly, reads_logs};
use skep_model::{CallPiece, NodeCall, NodeId};
use skep_node_base::member::running::Member;
use skep_node_base::state::local::LocalState;
use skep_runtime::{Duplex, Env};

/// Calls another node through the leader. Without a quorum, it asks for logs directly.
pub(crate) async fn ask(
    env: &Env,
    state: &LocalState,
    node: NodeId,
    what: NodeCall,
) -> Result<Duplex<CallPiece>, HostError> {
    let without_quorum = state.member(|member| {
        let manager = member.manager.as_ref()?;
        let loss = manager.quorum().recent_loss()?;
        let address = manager.control().view().node(node).and_then(|node| node.status.address.parse().ok());
        Some((loss, address, member.identity.clone()))
    });
    match without_quorum.flatten() {
        Some((_, Some(address), identity)) if reads_logs(&what) => {
            return Box::pin(call_directly(env, &identity, (node, address), &what)).await.map_err(refused);
        }
        Some((loss, ..)) => return Err(HostError::new(HostErrorKind::Unavailable, loss.reason)),
        None => {}
    }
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
        RelayCallError::NoManager(_) | RelayCallError::NotDirectly(_) | RelayCallError::Silent => {
            HostErrorKind::Unavailable
        }
    };
    let exit_code = match &error {
        RelayCallError::Refused { exit_code, .. } => *exit_code,
        _ => None,
    };
    HostError::new(kind, error).with_exit_code(exit_code)
}
