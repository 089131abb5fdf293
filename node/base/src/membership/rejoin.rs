//! Tells a worker where its managers are, after all of them have got new addresses.

use skep_api::{HostError, HostErrorKind};
use skep_manager::ca::client;
use skep_model::deadlines;
use skep_rest::SwarmJoin;

use super::errors::already_member;
use super::join::with_port;
use crate::state::node::Node;

/// A join on a node that is a member already. It is refused unless the node is a worker without a session, and the request names a
/// new address of its own swarm. The node's certificate admits it there, so it keeps its id, role, tasks and addresses.
pub(super) async fn rejoin(node: &Node, request: &SwarmJoin) -> Result<(), HostError> {
    let (membership, managers, swarm) = node
        .state
        .member(|member| (member.membership.clone(), member.managers.clone(), member.swarm.clone()))
        .ok_or_else(already_member)?;
    let changes_own_address = !request.advertise_addr.is_empty() || !request.data_path_addr.is_empty();
    if membership.manages().is_some() || swarm.get().is_some() || changes_own_address {
        return Err(already_member());
    }
    for address in request.remote_addrs.iter().map(|address| with_port(address)) {
        if membership.managers.contains(&address)
            || client::root(&membership.root_pem, &address).await.is_err()
        {
            continue;
        }
        managers.set(vec![address.clone()]);
        // The session names all managers, and those are then stored. An attempt at an old address may have to fail first.
        let patience = deadlines::SESSION_OPENED * 2 + deadlines::RECONNECT_LONGEST;
        if node.env.timeout(patience, swarm.until(Option::is_some)).await.is_ok() {
            return Ok(());
        }
        managers.update(|known| known.extend(membership.managers));
        let reason =
            format!("the manager at {address} has not accepted this node: \"skep doctor\" may tell why");
        return Err(HostError::new(HostErrorKind::Unavailable, reason));
    }
    Err(already_member())
}
