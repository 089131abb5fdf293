//! `swarm init --force-new-cluster`: continues the swarm with this manager alone.

use skep_api::{HostError, HostErrorKind};
use skep_manager::{RecoverError, Survivor, raft_directory};
use skep_rest::SwarmInit;

use super::enter::{enter, start_member, until_ready};
use super::errors::{internal, invalid};
use super::unlock::refuse_locked;
use crate::member::address;
use crate::member::record::Membership;
use crate::member::running::Departure;
use crate::state::local::LocalNodeState;
use crate::state::node::Node;

/// Makes this manager the only one of its swarm, with the state that it knows. No container is restarted.
/// Returns the node's id.
pub(crate) async fn force_new_cluster(node: &Node, request: &SwarmInit) -> Result<String, HostError> {
    let _alone = node.state.changing.lock().await;
    refuse_locked(node)?;
    let stored = node.records.membership().map_err(internal)?.filter(|membership| !membership.leaving);
    let Some(before) = stored else {
        return Err(HostError::new(
            HostErrorKind::NotInSwarm,
            "This node is not part of a swarm: there is nothing to recover. Without --force-new-cluster a new swarm begins",
        ));
    };
    let Some(raft_id) = before.raft_id else {
        return Err(invalid(
            "this node is a worker and knows nothing of the swarm's state: recover it on a manager",
        ));
    };
    let after = recovered(before.clone(), request)?;
    let ids = before.ids().map_err(internal)?;
    if let Some(member) = node.take_member() {
        member.stop(Departure::Unannounced).await;
    }
    node.state.set(LocalNodeState::Starting(ids.1));
    let survivor = Survivor {
        env: node.env.clone(),
        cluster: ids.0,
        node: ids.1,
        raft_id,
        directory: raft_directory(&node.setup.raft, raft_id),
        keys: node.setup.keys.secrets().map_err(internal)?.log_keys(),
        epoch: after.epoch,
        address: after.advertise.to_string(),
    };
    let keep = || {
        node.records.keep(&after).map_err(|error| RecoverError::File {
            what: "write the node's records".into(),
            source: std::io::Error::other(error),
        })
    };
    let outcome = skep_manager::recover(survivor, keep).await;
    let membership = if outcome.is_ok() { after.clone() } else { before };
    match start_member(node, membership, ids).await {
        Ok(member) => enter(node, member),
        Err(error) => node.state.set(LocalNodeState::Error(ids.1, error.to_string())),
    }
    let kept = outcome.map_err(|error| internal(format!("the swarm was not recovered: {error}")))?;
    tracing::warn!(
        epoch = after.epoch,
        kept = %kept.display(),
        "the swarm was recovered with this node as its only manager; the log as it was is kept"
    );
    until_ready(node).await;
    Ok(ids.1.to_string())
}

/// The new record, with the next epoch and possibly new addresses.
fn recovered(before: Membership, request: &SwarmInit) -> Result<Membership, HostError> {
    let host = address::of_host();
    let listen = match request.listen_addr.as_str() {
        "" | "0.0.0.0:2377" => before.listen,
        text => address::listen(text, &host).map_err(invalid)?,
    };
    let advertise = match request.advertise_addr.as_str() {
        "" => before.advertise,
        text => address::advertise(text, listen, &host).map_err(invalid)?,
    };
    let epoch = before.epoch + 1;
    address::data_path(&request.data_path_addr, &host).map_err(invalid)?;
    let recovered = before.recovered(epoch, (listen, advertise));
    Ok(match request.data_path_addr.as_str() {
        "" => recovered,
        text => recovered.with_data_path(text),
    })
}
