//! Creates and removes the node's own networks.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_model::{
    ClusterId, EndpointNetwork, Meta, Network, NetworkId, NetworkSpec, Subnet, limits, validate_network,
    validate_no_overlap,
};

use crate::container::Container;
use crate::engine::Engine;
use crate::error::EngineError;
use crate::event::EngineEvent;

/// Length of the prefix of a subnet that the node chooses.
const CHOSEN_PREFIX_BITS: u8 = limits::SUBNET_PREFIX_BITS_DEFAULT;

impl Engine {
    /// The node's own networks, the oldest first.
    pub fn local_networks(&self) -> Vec<Arc<Network>> {
        self.local_networks.all()
    }

    /// One of the node's own networks, by id, name or unique prefix of the id.
    pub fn local_network(&self, reference: &str) -> Option<Arc<Network>> {
        self.local_networks.find(reference)
    }

    /// Creates a network of this node.
    ///
    /// # Errors
    /// When the spec is wrong, the name is taken, its addresses are in use, or the disk fails.
    pub async fn create_network(self: &Arc<Self>, spec: NetworkSpec) -> Result<Arc<Network>, EngineError> {
        validate_network(&spec)?;
        let engine = Arc::clone(self);
        let made = tokio::task::spawn_blocking(move || engine.make_network(spec));
        let network = made.await.map_err(|_| EngineError::Stopped)??;
        self.announce_network("create", &network, None);
        Ok(network)
    }

    fn make_network(&self, spec: NetworkSpec) -> Result<Arc<Network>, EngineError> {
        let now = self.env.now();
        let id = NetworkId::new(self.env.random().id());
        let swarm: Vec<EndpointNetwork> = self.networks().values().cloned().collect();
        let known = self.local_networks.all();
        let taken: Vec<Subnet> = known.iter().filter_map(|network| network.subnet).collect();
        let taken: Vec<Subnet> =
            taken.into_iter().chain(swarm.iter().map(|network| network.subnet)).collect();
        // Some proxies route the whole pool to themselves. A network there is better than none.
        let host = skep_network::host_ranges().unwrap_or_default();
        let avoided: Vec<Subnet> = host.all().chain(taken.iter().copied()).collect();
        let subnet =
            spec.subnet.or_else(|| free_subnet(&avoided)).or_else(|| free_subnet(&taken)).ok_or_else(
                || EngineError::State("no subnet is free for another network: name one with --subnet".into()),
            )?;
        let meta = Meta { created_at: now, updated_at: now, ..Meta::default() };
        let mut network = Network {
            id,
            meta,
            spec: NetworkSpec { subnet: Some(subnet), ..spec },
            subnet: Some(subnet),
            subnet6: None,
            address_cursor: 0,
            removing: false,
        };
        // The network's own id makes its IPv6 addresses unique.
        network.subnet6 = network.wanted_subnet6(ClusterId::new(self.env.random().id()));
        let spec = network.spec.clone();
        self.local_networks.add(network, |others| {
            if others.iter().any(|other| other.spec.name == spec.name) {
                return Err(EngineError::State(format!("network with name {} already exists", spec.name)));
            }
            validate_no_overlap(&spec, others.iter().map(|other| &**other))?;
            match swarm.iter().find(|other| other.subnet.overlaps(subnet)) {
                Some(other) => Err(EngineError::State(overlap(subnet, other))),
                None => Ok(()),
            }
        })
    }

    /// Removes a network of this node.
    ///
    /// # Errors
    /// When there is none, it is the default network, or running containers are on it.
    pub async fn remove_network(self: &Arc<Self>, reference: &str) -> Result<(), EngineError> {
        let missing = || EngineError::NoNetwork(reference.to_owned());
        let network = self.local_networks.find(reference).ok_or_else(missing)?;
        let name = &network.spec.name;
        if name == limits::LOCAL_NAME {
            return Err(EngineError::State(format!("{name} is a pre-defined network and cannot be removed")));
        }
        let users = self.on_network(&network);
        if !users.is_empty() {
            let users =
                users.iter().map(|user| format!("name:\"{}\" id:\"{:.12}\"", user.info.name, user.info.id));
            let users: Vec<_> = users.collect();
            return Err(EngineError::State(format!(
                "error while removing network: network {name} has active endpoints ({}): stop the containers or disconnect them",
                users.join(", ")
            )));
        }
        let (engine, gone) = (Arc::clone(self), Arc::clone(&network));
        let removed = tokio::task::spawn_blocking(move || engine.local_networks.remove(&gone));
        removed.await.map_err(|_| EngineError::Stopped)??;
        self.announce_network("destroy", &network, None);
        Ok(())
    }

    /// Removes those of these networks on which no running container is; returns their names.
    ///
    /// # Errors
    /// When the disk fails.
    pub async fn prune_networks(
        self: &Arc<Self>,
        wanted: impl Fn(&Network) -> bool + Send,
    ) -> Result<Vec<String>, EngineError> {
        let mut names = Vec::new();
        for network in self.local_networks.all() {
            let unused = network.spec.name != limits::LOCAL_NAME && self.on_network(&network).is_empty();
            if unused && wanted(&network) {
                self.remove_network(&network.id.to_string()).await?;
                names.push(network.spec.name.clone());
            }
        }
        Ok(names)
    }

    /// The containers that have an address on a network now.
    pub fn on_network(&self, network: &Network) -> Vec<Arc<Container>> {
        let id = network.id.to_string();
        let is_on = |container: &Arc<Container>| container.info.networks.iter().any(|one| one.network == id);
        self.registry.all().into_iter().filter(is_on).collect()
    }

    pub(super) fn announce_network(
        &self,
        action: &'static str,
        network: &Network,
        container: Option<&Container>,
    ) {
        let mut attributes = BTreeMap::from([
            ("name".to_owned(), network.spec.name.clone()),
            ("type".to_owned(), "bridge".to_owned()),
        ]);
        attributes.extend(container.map(|container| ("container".to_owned(), container.info.id.clone())));
        let at_ns = self.env.now().as_nanos();
        let id = network.id.to_string();
        self.events.announce(EngineEvent { kind: "network", action, id, attributes, at_ns });
    }
}

fn overlap(subnet: Subnet, other: &EndpointNetwork) -> String {
    format!(
        "Pool overlaps with other one on this address space: {subnet} shares addresses with {} of the swarm's network {}; \
         choose another subnet, or leave it out to get a free one",
        other.subnet, other.name
    )
}

/// The first subnet of the node's pool that overlaps none of these.
fn free_subnet(taken: &[Subnet]) -> Option<Subnet> {
    let pool = limits::LOCAL_POOL;
    let size = 1_u32 << (32 - CHOSEN_PREFIX_BITS);
    let firsts = (pool.address.to_bits()..=pool.last().to_bits()).step_by(size as usize);
    let mut all = firsts.map(|first| Subnet { address: first.into(), prefix_bits: CHOSEN_PREFIX_BITS });
    all.find(|subnet| !taken.iter().any(|other| other.overlaps(*subnet)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_free_subnet_is_chosen() {
        let read = |text: &str| text.parse::<Subnet>().unwrap();
        assert_eq!(free_subnet(&[]), Some(read("198.18.0.0/24")));
        assert_eq!(free_subnet(&[read("198.18.0.0/23"), read("198.18.2.8/29")]), Some(read("198.18.3.0/24")));
        assert_eq!(free_subnet(&[read("198.18.0.0/15")]), None);
    }
}
