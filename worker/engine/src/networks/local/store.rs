//! The node's own networks, on disk and in memory.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_model::{
    EndpointNetwork, LocalAddressing, Meta, NamedNetwork, Network, NetworkId, NetworkSpec, limits,
};

use super::addresses::Addresses;
use super::record::NetworkRecord;
use crate::error::EngineError;
use crate::networks::connection::NetworkConnection;

/// The id of the network `bridge`, which is always there.
const BRIDGE: NetworkId = NetworkId::new(1);

/// The node's own networks.
#[derive(Debug)]
pub(crate) struct LocalNetworks {
    root: PathBuf,
    known: Mutex<BTreeMap<NetworkId, NetworkState>>,
}

#[derive(Debug)]
struct NetworkState {
    network: Arc<Network>,
    addresses: Addresses,
}

impl NetworkState {
    fn new(network: Network, rules: LocalAddressing) -> (NetworkId, Self) {
        (network.id, Self { network: Arc::new(network), addresses: Addresses::new(rules) })
    }
}

/// The network `bridge`, on which containers are that name no other.
pub fn default_network() -> Network {
    let spec = NetworkSpec { name: limits::LOCAL_NAME.into(), ..NetworkSpec::default() };
    Network {
        id: BRIDGE,
        meta: Meta::default(),
        spec,
        subnet: Some(limits::LOCAL_SUBNET),
        subnet6: None,
        address_cursor: 0,
        removing: false,
    }
}

impl LocalNetworks {
    /// Loads the networks in this directory. A file that cannot be read is left alone.
    pub(crate) fn open(root: PathBuf) -> Result<Self, EngineError> {
        let failed = || EngineError::file(format!("read {}", root.display()));
        let mut known = BTreeMap::from([NetworkState::new(default_network(), LocalAddressing::default())]);
        let entries = match fs::read_dir(&root) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            entries => Some(entries.map_err(failed())?),
        };
        for entry in entries.into_iter().flatten() {
            let path = entry.map_err(failed())?.path();
            if path.extension().is_none_or(|extension| extension != "json") {
                continue;
            }
            let bytes = fs::read(&path).unwrap_or_default();
            let record =
                serde_json::from_slice::<NetworkRecord>(&bytes).ok().and_then(NetworkRecord::network);
            match record {
                Some((network, rules)) => known.extend([NetworkState::new(network, rules)]),
                None => {
                    tracing::error!(path = %path.display(), "a network's record cannot be read; it is left as it is")
                }
            }
        }
        Ok(Self { root, known: Mutex::new(known) })
    }

    /// All networks, the oldest first.
    pub(crate) fn all(&self) -> Vec<Arc<Network>> {
        let mut all: Vec<_> = self.known.lock().values().map(|known| Arc::clone(&known.network)).collect();
        all.sort_by_key(|network| (network.meta.created_at, network.id));
        all
    }

    pub(crate) fn addressing(&self, id: NetworkId) -> LocalAddressing {
        self.known.lock().get(&id).map(|known| known.addresses.rules.clone()).unwrap_or_default()
    }

    /// Finds a network by id, name or unique prefix of its id.
    pub(crate) fn find(&self, reference: &str) -> Option<Arc<Network>> {
        let all = self.all();
        let exact =
            |network: &&Arc<Network>| network.spec.name == reference || network.id.to_string() == reference;
        let by_prefix = || {
            let mut found = all.iter().filter(|network| network.id.to_string().starts_with(reference));
            found.next().filter(|_| !reference.is_empty() && found.next().is_none())
        };
        all.iter().find(exact).or_else(by_prefix).cloned()
    }

    /// Adds a network after `check` has seen the others. It is on disk when this returns.
    pub(crate) fn add(
        &self,
        network: Network,
        rules: LocalAddressing,
        check: impl FnOnce(&[Arc<Network>]) -> Result<(), EngineError>,
    ) -> Result<Arc<Network>, EngineError> {
        let mut known = self.known.lock();
        let others: Vec<_> = known.values().map(|known| Arc::clone(&known.network)).collect();
        check(&others)?;
        self.write(&network, &rules)
            .map_err(EngineError::file(format!("write the network {}", network.spec.name)))?;
        let (id, entry) = NetworkState::new(network, rules);
        let network = Arc::clone(&entry.network);
        known.insert(id, entry);
        Ok(network)
    }

    /// Removes a network.
    pub(crate) fn remove(&self, network: &Network) -> Result<(), EngineError> {
        let mut known = self.known.lock();
        let path = self.path(network.id);
        fs::remove_file(&path).map_err(EngineError::file(format!("remove {}", path.display())))?;
        known.remove(&network.id);
        Ok(())
    }

    /// Gives a container an address on a network; none if this node has no such network.
    pub(crate) fn connect(&self, place: &NamedNetwork) -> Result<Option<NetworkConnection>, EngineError> {
        let Some(network) = self.find(&place.network) else { return Ok(None) };
        let mut known = self.known.lock();
        let Some(NetworkState { addresses, .. }) = known.get_mut(&network.id) else { return Ok(None) };
        let name = &network.spec.name;
        let address = match place.address {
            Some(_) if network.id == BRIDGE => {
                return Err(EngineError::Invalid(
                    "user specified IP address is supported on user defined networks only: create one with \"skep network \
                     create\""
                        .into(),
                ));
            }
            Some(address) => addresses.take_this(&network, address).map(|()| address).map_err(|reason| {
                EngineError::State(format!("no container can have {address} on network {name}: {reason}"))
            })?,
            None => addresses.take(&network).ok_or_else(|| {
                EngineError::State(format!(
                    "no address is free on network {name}: remove containers, or use another"
                ))
            })?,
        };
        let address6 = addresses.take6(&network, address, place.address6).map_err(|reason| {
            addresses.release(address);
            let wanted = place.address6.map_or_else(|| "an IPv6 address".to_owned(), |it| it.to_string());
            EngineError::State(format!("the container cannot have {wanted} on network {name}: {reason}"))
        })?;
        // A container of an earlier release may have the gateway's address.
        let gateway = network.gateway().filter(|gateway| !network.spec.internal && !addresses.has(*gateway));
        Ok(Some(NetworkConnection {
            chosen6: address6.filter(|_| address6 != network.ipv6_of(address)),
            options: place.options.clone(),
            ..connection(&network, (address, gateway), place.aliases.clone())
        }))
    }

    /// Marks the addresses that an earlier daemon gave as taken.
    pub(crate) fn hold(&self, connections: &[NetworkConnection]) {
        self.each(connections, Addresses::hold);
    }

    /// Releases a container's addresses.
    pub(crate) fn release(&self, connections: &[NetworkConnection]) {
        self.each(connections, |addresses, address, _| addresses.release(address));
    }

    fn each(
        &self,
        connections: &[NetworkConnection],
        change: fn(&mut Addresses, Ipv4Addr, Option<Ipv6Addr>),
    ) {
        let mut known = self.known.lock();
        for connection in connections {
            let (Ok(network), Ok(address)) = (connection.network.parse(), connection.address.parse()) else {
                continue;
            };
            if let Some(known) = known.get_mut(&network) {
                change(&mut known.addresses, address, connection.address6());
            }
        }
    }

    fn path(&self, id: NetworkId) -> PathBuf {
        self.root.join(format!("{id}.json"))
    }

    fn write(&self, network: &Network, rules: &LocalAddressing) -> io::Result<()> {
        fs::create_dir_all(&self.root)?;
        let record = serde_json::to_vec(&NetworkRecord::new(network, rules)).map_err(io::Error::other)?;
        skep_files::replace(&self.path(network.id), &record)
    }
}

fn connection(
    network: &Network,
    (address, gateway): (Ipv4Addr, Option<Ipv4Addr>),
    aliases: Vec<String>,
) -> NetworkConnection {
    let endpoint = EndpointNetwork {
        id: network.id,
        name: network.spec.name.clone(),
        subnet: network.subnet.unwrap_or(limits::LOCAL_SUBNET),
        subnet6: network.subnet6,
        internal: network.spec.internal,
        encrypted: false,
    };
    NetworkConnection {
        aliases,
        mtu: network.spec.mtu(),
        gateway: gateway.map(|gateway| gateway.to_string()).unwrap_or_default(),
        ..NetworkConnection::new(&endpoint, address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(id: u64, name: &str, subnet: &str) -> Network {
        let subnet = subnet.parse().ok();
        let spec = NetworkSpec { name: name.into(), subnet, ..NetworkSpec::default() };
        Network { id: NetworkId::new(id.into()), spec, subnet, ..default_network() }
    }

    #[test]
    fn networks_outlive_the_daemon_and_broken_files_are_kept() {
        let root = tempfile::tempdir().unwrap();
        let place = |network: &str| NamedNetwork { network: network.into(), ..NamedNetwork::default() };
        let networks = LocalNetworks::open(root.path().to_owned()).unwrap();
        let rules =
            LocalAddressing { reserved: [([10, 1, 0, 9].into(), "a".into())].into(), ..Default::default() };
        networks.add(network(7, "app", "10.1.0.0/24"), rules.clone(), |_| Ok(())).unwrap();
        let held = networks.connect(&place("app")).unwrap().unwrap();
        assert_eq!((held.address.as_str(), held.gateway.as_str()), ("10.1.0.2", "10.1.0.1"));
        assert!(networks.connect(&place("other")).unwrap().is_none());
        fs::write(root.path().join("x.json"), "{").unwrap();

        let again = LocalNetworks::open(root.path().to_owned()).unwrap();
        assert_eq!(again.all(), networks.all());
        assert_eq!(again.addressing(NetworkId::new(7)), rules);
        assert!(root.path().join("x.json").exists());
        again.hold(std::slice::from_ref(&held));
        assert_eq!(again.connect(&place("app")).unwrap().unwrap().address, "10.1.0.3");
        again.remove(&again.find("app").unwrap()).unwrap();
        assert_eq!(LocalNetworks::open(root.path().to_owned()).unwrap().all().len(), 1);
    }
}
