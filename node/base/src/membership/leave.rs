//! Leaves a swarm.

use std::sync::Arc;

use skep_api::{HostError, HostErrorKind};
use skep_engine::Engine;
use skep_manager::ca::client;
use skep_manager::{Contacts, Manager};
use skep_model::deadlines;
use skep_worker::DurableStorage;

use super::errors::internal;
use super::old_log::remove_raft;
use crate::state::local::LocalNodeState;
use crate::state::node::Node;

/// The error for a locked node that leaves, in Docker's words.
const LOCKED: &str =
    "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.";

/// Leaves the swarm. First records on disk that the node is leaving (unless the disk is full), so that it
/// also leaves after a crash in the middle.
pub async fn leave(node: &Node, force: bool) -> Result<(), HostError> {
    let _alone = node.state.changing.lock().await;
    let records = node.records.clone();
    let stored = records.membership().map_err(internal)?;
    let Some(mut membership) = stored.filter(|_| !matches!(node.state.get(), LocalNodeState::Inactive))
    else {
        return Err(HostError::new(HostErrorKind::NotInSwarm, "This node is not part of a swarm"));
    };
    let locked = match node.state.get() {
        LocalNodeState::Locked(_) => node.engine.running(),
        _ => None,
    };
    if !force {
        harmless(node)?;
    }
    tell(node).await;
    membership.leaving = true;
    if let Err(error) = records.keep(&membership) {
        // A full disk must not prevent the node from leaving, which frees space.
        tracing::warn!(%error, "cannot record that this node is leaving: after a crash it would be a member again");
    }
    if let Some(engine) = locked {
        return wipe(node, &engine).await;
    }
    let Some(member) = node.take_member() else { return finish(node).await };
    match member.leave().await {
        Ok(engine) => forget(node, engine).await,
        Err(error) => {
            let text = format!("could not finish leaving the swarm: {error}; try again");
            if let Ok((_, id)) = membership.ids() {
                node.state.set(LocalNodeState::Error(id, text.clone()));
            }
            Err(internal(text))
        }
    }
}

/// Checks that leaving does no harm. A worker may leave at any time, but managers need a warning.
fn harmless(node: &Node) -> Result<(), HostError> {
    if matches!(node.state.get(), LocalNodeState::Locked(_)) {
        return Err(HostError::new(HostErrorKind::NotInSwarm, LOCKED));
    }
    let warning = node.state.member(|member| {
        let control = member.manager.as_ref().map(Manager::control);
        control.and_then(|control| control.leave_warning(member.node))
    });
    match warning.flatten() {
        Some(warning) => Err(HostError::new(HostErrorKind::NotInSwarm, warning)),
        None => Ok(()),
    }
}

/// Tells the managers, if there are others. They then show the node as down at once, and a leaving manager
/// loses its vote.
async fn tell(node: &Node) {
    let known =
        node.state.member(|member| (member.identity.clone(), member.managers.get(), member.engine.host_id));
    let Some((identity, managers, host_id)) = known else { return };
    let own = node.state.member(|member| member.manager.is_some()).unwrap_or_default();
    // A manager's own address comes first; the others are other nodes. A single manager has nobody to tell.
    let others = managers.into_iter().skip(usize::from(own));
    let contacts = Contacts::new(identity, others.collect());
    let identity = contacts.identity();
    let reported = contacts.ask(|address| async move {
        match node.env.timeout(deadlines::LEAVE_NOTICE, client::leave(identity, &address, host_id)).await {
            Ok(Ok(())) => return Ok(()),
            Ok(Err(error)) => tracing::info!(%error, "cannot tell a manager that this node is leaving"),
            Err(_) => tracing::info!(address, "cannot tell a manager that this node is leaving: no answer"),
        }
        Err(())
    });
    // The node leaves anyway.
    let _ = reported.await;
}

/// Removes what is left of a swarm that the node could not enter, or left only partly.
pub(crate) async fn finish(node: &Node) -> Result<(), HostError> {
    let engine = node.engine.take().await.map_err(internal)?;
    wipe(node, &engine).await
}

async fn wipe(node: &Node, engine: &Arc<Engine>) -> Result<(), HostError> {
    let used = engine.leave_swarm().await.map_err(internal)?;
    let storage = DurableStorage::open(node.env.clone(), &node.setup.database).map_err(internal)?;
    storage.clear().map_err(internal)?;
    forget(node, used.then(|| Arc::clone(engine))).await
}

/// Removes the records of the swarm. The engine goes on if it has other containers.
async fn forget(node: &Node, engine: Option<Arc<Engine>>) -> Result<(), HostError> {
    node.setup.proxy.remove().await;
    skep_files::remove(node.directories.proxy()).map_err(internal)?;
    remove_raft(&node.setup)?;
    node.records.forget().map_err(internal)?;
    node.setup.keys.forget().map_err(internal)?;
    node.engine.withdraw();
    node.state.set(LocalNodeState::Inactive);
    if let Some(engine) = engine {
        node.engine.run_alone(engine);
    }
    Ok(())
}
