//! Creates and removes networks.

use skep_intent::networks::{
    cancel_removal, check_subnets, is_attached, is_leaving, known_network, remove_now_or_later,
    still_leaving_message, user_of,
};
use skep_model::{Change, Kind, Network, NetworkId, NetworkSpec, STACK_LABEL, Transaction, validate_network};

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
