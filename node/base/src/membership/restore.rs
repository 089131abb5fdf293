//! Restores a swarm from a backup.

use bytes::Bytes;
use futures::TryStreamExt;
use skep_api::{HostError, Upload};
use skep_manager::RestoringNode;

use super::enter::{enter_new, until_ready};
use super::errors::{already_member, internal, invalid};
use super::old_log::remove_raft;
use crate::keys::Secrets;
use crate::member::address;
use crate::member::record::Membership;
use crate::state::local::LocalNodeState;
use crate::state::node::Node;

/// Makes this node the only manager of the swarm in the backup; returns the node's id.
pub async fn restore(node: &Node, backup: Upload, advertise: &str) -> Result<String, HostError> {
    let _alone = node.state.changing.lock().await;
    if !matches!(node.state.get(), LocalNodeState::Inactive) {
        return Err(already_member());
    }
    let backup: Vec<Bytes> = backup.try_collect().await.map_err(invalid)?;
    let host = address::of_host();
    let listen = address::listen("", &host).map_err(invalid)?;
    let advertise = address::advertise(advertise, listen, &host).map_err(invalid)?;
    remove_raft(&node.setup)?;
    let log_key = node.env.random().bytes();
    let restoring = RestoringNode {
        env: &node.env,
        description: node.facts.description(node.setup.engine.labels.get(), None),
        address: advertise.to_string(),
        raft: &node.setup.raft,
        keys: Secrets::new(String::new(), log_key).log_keys(),
    };
    let restored = skep_manager::restore(&backup.concat(), restoring).map_err(invalid)?;
    let (ids, id) = ((restored.cluster, restored.node), restored.node);
    let secrets = Secrets::new(restored.key_pem, log_key);
    node.setup.keys.create(secrets, None).map_err(internal)?;
    let membership = Membership::new(ids, restored.certified, (listen, advertise));
    node.records.keep(&membership).map_err(internal)?;
    enter_new(node, membership).await?;
    until_ready(node).await;
    Ok(id.to_string())
}
