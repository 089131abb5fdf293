//! Creates and removes the node's own networks, and knows those of the swarm.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use skep_model::{
    ClusterId, EndpointNetwork, LocalAddressing, Meta, Network, NetworkId, NetworkSpec, Subnet, limits,
    validate_local_network, validate_no_overlap,
};
use skep_runtime::Env;

use super::NetworkConnection;
use super::local::LocalNetworks;
use crate::error::EngineError;
use crate::event::{EngineEvent, EngineEvents};

/// Length of the prefix of a subnet that the node chooses.
const CHOSEN_PREFIX_BITS: u8 = limits::SUBNET_PREFIX_BITS_DEFAULT;

/// The networks that this node knows from the endpoint table.
pub(crate) type KnownNetworks = BTreeMap<NetworkId, EndpointNetwork>;

/// Knows which containers are on a network.
pub(crate) trait NetworkUsers: fmt::Debug + Send + Sync {
    /// The names and ids of those that have an address there now.
    fn of_network(&self, id: &str) -> Vec<(String, String)>;
}

/// The networks of this node.
#[derive(Debug)]
pub struct Networks {
    env: Env,
    events: EngineEvents,
    /// The networks of this node alone.
    pub(crate) local: LocalNetworks,
    swarm: Mutex<KnownNetworks>,
    users: Arc<dyn NetworkUsers>,
}

impl Networks {
    /// Reads the node's own networks from a directory.
    pub(crate) fn open(
        env: &Env,
        events: &EngineEvents,
        root: PathBuf,
        users: Arc<dyn NetworkUsers>,
    ) -> Result<Self, EngineError> {
        let local = LocalNetworks::open(root)?;
        Ok(Self { env: env.clone(), events: events.clone(), local, swarm: Mutex::default(), users })
    }

    /// The node's own networks, the oldest first.
    pub fn all(&self) -> Vec<Arc<Network>> {
        self.local.all()
    }

    /// The addresses that were chosen for one of them.
    pub fn addressing(&self, id: NetworkId) -> LocalAddressing {
        self.local.addressing(id)
    }

    /// The networks of the swarm that this node knows.
    pub(crate) fn swarm(&self) -> MutexGuard<'_, KnownNetworks> {
        self.swarm.lock()
    }

    /// Creates a network of this node.
    ///
    /// # Errors
    /// When the spec is wrong, the name is taken, its addresses are in use, or the disk fails.
    pub async fn create(
        self: &Arc<Self>,
        spec: NetworkSpec,
        rules: LocalAddressing,
    ) -> Result<Arc<Network>, EngineError> {
        validate_local_network(&spec)?;
        let networks = Arc::clone(self);
        let made = skep_runtime::spawn_blocking(move || networks.make(spec, rules));
        let network = made.await??;
        self.announce("create", &network, None);
        Ok(network)
    }

    fn make(&self, spec: NetworkSpec, rules: LocalAddressing) -> Result<Arc<Network>, EngineError> {
        let now = self.env.now();
        let id = NetworkId::new(self.env.random().id());
        let swarm: Vec<EndpointNetwork> = self.swarm().values().cloned().collect();
        let known = self.local.all();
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
        self.local.add(network, rules, |others| {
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
    pub async fn remove(self: &Arc<Self>, reference: &str) -> Result<(), EngineError> {
        let missing = || EngineError::NoNetwork(reference.to_owned());
        let network = self.local.find(reference).ok_or_else(missing)?;
        let name = &network.spec.name;
        if name == limits::LOCAL_NAME {
            return Err(EngineError::State(format!("{name} is a pre-defined network and cannot be removed")));
        }
        let users = self.users.of_network(&network.id.to_string());
        if !users.is_empty() {
            let users = users.iter().map(|(name, id)| format!("name:\"{name}\" id:\"{id:.12}\""));
            let users: Vec<_> = users.collect();
            return Err(EngineError::State(format!(
                "error while removing network: network {name} has active endpoints ({}): stop the containers or disconnect them",
                users.join(", ")
            )));
        }
        let (networks, gone) = (Arc::clone(self), Arc::clone(&network));
        let removed = skep_runtime::spawn_blocking(move || networks.local.remove(&gone));
        removed.await??;
        self.announce("destroy", &network, None);
        Ok(())
    }

    /// Removes those of these networks on which no running container is; returns their names.
    ///
    /// # Errors
    /// When the disk fails.
    pub async fn prune(
        self: &Arc<Self>,
        wanted: impl Fn(&Network) -> bool + Send,
    ) -> Result<Vec<String>, EngineError> {
        let mut names = Vec::new();
        for network in self.local.all() {
            let unused = network.spec.name != limits::LOCAL_NAME
                && self.users.of_network(&network.id.to_string()).is_empty();
            if unused && wanted(&network) {
                self.remove(&network.id.to_string()).await?;
                names.push(network.spec.name.clone());
            }
        }
        Ok(names)
    }

    /// A network of the swarm may have got the addresses of one of this node's later.
    pub(crate) fn refuse_overlap(&self, connection: Option<&NetworkConnection>) -> Result<(), EngineError> {
        let subnet = connection.and_then(|connection| {
            Some((
                Subnet { address: connection.subnet.parse().ok()?, prefix_bits: connection.prefix_bits },
                connection,
            ))
        });
        let Some((subnet, connection)) = subnet else { return Ok(()) };
        match self.swarm().values().find(|known| known.subnet.overlaps(subnet)) {
            None => Ok(()),
            Some(known) => Err(EngineError::State(format!(
                "network {} of the swarm overlaps {subnet}, the addresses of this node's network {}: use another network with \
                 --network, or none or host",
                known.name, connection.name
            ))),
        }
    }

    pub(crate) fn announce(&self, action: &'static str, network: &Network, container: Option<&str>) {
        let mut attributes = BTreeMap::from([
            ("name".to_owned(), network.spec.name.clone()),
            ("type".to_owned(), "bridge".to_owned()),
        ]);
        attributes.extend(container.map(|container| ("container".to_owned(), container.to_owned())));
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

    /// No container is on any network.
    #[derive(Debug)]
    struct Nobody;

    impl NetworkUsers for Nobody {
        fn of_network(&self, _: &str) -> Vec<(String, String)> {
            Vec::new()
        }
    }

    #[tokio::test]
    async fn any_name_is_had_once_and_the_default_network_stays() {
        let home = tempfile::tempdir().unwrap();
        let networks =
            Networks::open(&Env::real(), &EngineEvents::new(), home.path().into(), Arc::new(Nobody));
        let networks = Arc::new(networks.unwrap());
        let named = |name: &str| NetworkSpec { name: name.into(), ..NetworkSpec::default() };
        let names = ["my.net".to_owned(), "test 01".to_owned(), "x".repeat(86)];
        for name in &names {
            networks.create(named(name), LocalAddressing::default()).await.unwrap();
        }
        assert!(
            networks.create(named("my.net"), LocalAddressing::default()).await.is_err()
                && networks.create(named(" "), LocalAddressing::default()).await.is_err()
        );
        assert_eq!(networks.prune(|_| true).await.unwrap().len(), names.len());
        assert_eq!(networks.all().len(), 1);
    }
}
