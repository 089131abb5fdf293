//! Finds networks and their users, and makes the changes that remove them.

use std::sync::Arc;

use skep_model::{
    Change, Network, NetworkSpec, NetworkTarget, ObjectKey, ServiceSpec, Task, validate_ipv6_in_swarm,
    validate_no_overlap,
};
use skep_store::{Hold, View};

use crate::ControlError;

/// Checks the requested subnets of a new network against those in use.
///
/// # Errors
/// If they overlap another network or the swarm's own prefix.
pub fn check_subnets(view: &View, spec: &NetworkSpec) -> Result<(), ControlError> {
    validate_no_overlap(spec, view.networks().map(|network| &**network))?;
    match view.cluster() {
        Some(cluster) => Ok(validate_ipv6_in_swarm(spec, cluster.id, cluster.spec.subnet_prefix_bits)?),
        None => Ok(()),
    }
}

/// Finds a network by name or id. Networks that only wait for their last tasks to end are ignored.
///
/// # Errors
/// If no network matches.
pub fn known_network<'a>(view: &'a View, reference: &str) -> Result<&'a Arc<Network>, ControlError> {
    let network = view.find_network(reference)?;
    if is_leaving(view, network) {
        return Err(ControlError::NotFound(format!("network {reference} not found: it was removed")));
    }
    Ok(network)
}

/// Whether a network was removed and only waits for its last tasks to end. Users no longer see it.
pub fn is_leaving(view: &View, network: &Network) -> bool {
    network.removing && user_of(view, network).is_none()
}

/// The message that a network cannot be created yet.
pub fn still_leaving_message(name: &str) -> String {
    format!(
        "network {name} is still being removed, and the new one has different settings: try again when the last tasks on it \
         have ended (skep ps)"
    )
}

/// What prevents a network from being removed, for messages. Stopping tasks do not count.
pub fn user_of(view: &View, network: &Network) -> Option<String> {
    other_user(view, network, None)
}

/// The same, apart from the services of a stack.
pub(crate) fn other_user(view: &View, network: &Network, stack: Option<&str>) -> Option<String> {
    let mut others = view.references().filter(|reference| stack.is_none() || reference.spec.stack() != stack);
    if let Some(user) = others.find(|reference| reference.is_in_use() && is_attached(reference.spec, network))
    {
        let whose = if user.hold == Hold::Current { "service" } else { "tasks of service" };
        return Some(format!("{whose} {}", user.spec.name));
    }
    let attachment = view.attachments().find(|attachment| attachment.is_on(network.id))?;
    let node = view.node(attachment.node).map(|node| node.description.hostname.clone()).unwrap_or_default();
    Some(format!("container {} on node {node}", attachment.name))
}

pub fn is_attached(spec: &ServiceSpec, network: &Network) -> bool {
    spec.task.networks.iter().any(|joined| match &joined.target {
        NetworkTarget::Id(id) => *id == network.id,
        NetworkTarget::Name(name) => *name == network.spec.name,
    })
}

/// The tasks on a network that have not ended.
fn tasks_on<'a>(view: &'a View, network: &'a Network) -> impl Iterator<Item = &'a Arc<Task>> {
    let living = view.tasks().filter(|task| !task.status.state.is_ended());
    living.filter(|task| task.address_on(network.id).is_some())
}

/// The change that removes a network, either now or when its last task has ended.
pub fn remove_now_or_later(view: &View, network: &Network) -> Change {
    if tasks_on(view, network).next().is_some() { remove_later(network) } else { remove_now(network) }
}

fn remove_now(network: &Network) -> Change {
    Change::Remove { key: ObjectKey::Network(network.id), version: network.meta.version }
}

/// The change that keeps a network which was about to be removed.
pub fn cancel_removal(network: &Network) -> Change {
    Change::Update(Network { removing: false, ..network.clone() }.into())
}

/// The change that marks a network to be removed when its last task has ended.
pub(crate) fn remove_later(network: &Network) -> Change {
    Change::Update(Network { removing: true, ..network.clone() }.into())
}
