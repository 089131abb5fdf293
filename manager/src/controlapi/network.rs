//! Creates and removes networks.

use std::sync::Arc;

use skep_model::{
    Change, Kind, Network, NetworkId, NetworkSpec, NetworkTarget, ObjectKey, STACK_LABEL, ServiceSpec, Task,
    Transaction, validate_ipv6_in_swarm, validate_network, validate_no_overlap,
};
use skep_store::{Hold, View};

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Creates a network. If a network with the same name and settings was removed but still has stopping
    /// tasks, that network is kept instead.
    ///
    /// # Errors
    /// If the spec is invalid, the name is taken, or the requested subnet overlaps that of another network.
    pub async fn create_network(&self, spec: NetworkSpec) -> Result<NetworkId, ControlError> {
        validate_network(&spec)?;
        let id = NetworkId::new(self.env.random().id());
        self.writer
            .change(|view| {
                let Some(known) = view.network_named(&spec.name) else {
                    check_subnets(view, &spec)?;
                    let created = Change::Create(Network::new(id, spec.clone()).into());
                    return Ok((Transaction { changes: vec![created] }, id));
                };
                if !is_leaving(view, known) {
                    return Err(ControlError::NameTaken { kind: Kind::Network, name: spec.name.clone() });
                }
                if known.spec != spec {
                    return Err(ControlError::Precondition(still_leaving_message(&spec.name)));
                }
                Ok((Transaction { changes: vec![cancel_removal(known)] }, known.id))
            })
            .await
    }

    /// Removes a network that nothing uses. If stopping tasks are still on it, it is removed when the last of
    /// them has ended. Docker's client relies on this, because it removes the networks of a stack right after
    /// its services.
    ///
    /// # Errors
    /// If the network does not exist, or is used by a service, a wanted task or a container.
    pub async fn remove_network(&self, reference: &str) -> Result<(), ControlError> {
        self.writer
            .change(|view| {
                let network = known_network(view, reference)?;
                if network.spec.ingress {
                    let text = "the ingress network cannot be removed: published ports need it";
                    return Err(ControlError::Precondition(text.into()));
                }
                if let Some(user) = user_of(view, network) {
                    let text = format!("network {} is in use by {user}", network.spec.name);
                    return Err(ControlError::Precondition(text));
                }
                Ok((Transaction { changes: vec![remove_now_or_later(view, network)] }, ()))
            })
            .await
    }

    /// Removes the unused networks for which `wanted` is true, and returns their names. Networks of stacks
    /// are skipped, because they are created and removed with their stack. So are those that a rollback would need.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn prune_networks(
        &self,
        wanted: impl Fn(&Network) -> bool + Send + Sync,
    ) -> Result<Vec<String>, ControlError> {
        self.writer
            .change(|view| {
                let is_exempt = |network: &Network| {
                    network.spec.ingress || network.removing || network.spec.labels.contains_key(STACK_LABEL)
                };
                let is_needed = |network| {
                    view.references()
                        .any(|reference| reference.is_needed() && is_attached(reference.spec, network))
                };
                let unused = view.networks().filter(|network| {
                    !is_exempt(network)
                        && wanted(network)
                        && !is_needed(network)
                        && user_of(view, network).is_none()
                });
                let (names, changes) = unused
                    .map(|network| (network.spec.name.clone(), remove_now_or_later(view, network)))
                    .unzip();
                Ok((Transaction { changes }, names))
            })
            .await
    }
}

/// Checks the requested subnets of a new network against those in use.
///
/// # Errors
/// If they overlap another network or the swarm's own prefix.
pub(super) fn check_subnets(view: &View, spec: &NetworkSpec) -> Result<(), ControlError> {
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
pub(super) fn known_network<'a>(view: &'a View, reference: &str) -> Result<&'a Arc<Network>, ControlError> {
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
pub(super) fn still_leaving_message(name: &str) -> String {
    format!(
        "network {name} is still being removed, and the new one has different settings: try again when the last tasks on it \
         have ended (skep ps)"
    )
}

/// What prevents a network from being removed, for messages. Stopping tasks do not count.
fn user_of(view: &View, network: &Network) -> Option<String> {
    other_user(view, network, None)
}

/// The same, apart from the services of a stack.
pub(super) fn other_user(view: &View, network: &Network, stack: Option<&str>) -> Option<String> {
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

fn is_attached(spec: &ServiceSpec, network: &Network) -> bool {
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
fn remove_now_or_later(view: &View, network: &Network) -> Change {
    if tasks_on(view, network).next().is_some() { remove_later(network) } else { remove_now(network) }
}

fn remove_now(network: &Network) -> Change {
    Change::Remove { key: ObjectKey::Network(network.id), version: network.meta.version }
}

/// The change that keeps a network which was about to be removed.
pub(super) fn cancel_removal(network: &Network) -> Change {
    Change::Update(Network { removing: false, ..network.clone() }.into())
}

/// The change that marks a network to be removed when its last task has ended.
pub(super) fn remove_later(network: &Network) -> Change {
    Change::Update(Network { removing: true, ..network.clone() }.into())
}
