//! The API's calls for networks of this node alone.

use skep_api::{HostError, NetworkHost};
use skep_engine::{ContainerInfo, Engine, default_network};
use skep_macros::boxed_async;
use skep_model::{NamedNetwork, NetworkSpec};
use skep_rest::{Network, NetworkContainer};

use super::engine::{EngineAccess, refused};

/// The networks of this node alone.
#[derive(Debug)]
pub(crate) struct NodeNetworks {
    pub(crate) engine: EngineAccess,
}

#[boxed_async]
impl NetworkHost for NodeNetworks {
    fn local_networks(&self) -> Vec<Network> {
        let Some(engine) = self.engine.running() else { return vec![shown(&default_network())] };
        let networks = engine.networks.all();
        networks.iter().map(|network| with_containers(&engine, network)).collect()
    }

    async fn network_create(
        &self,
        spec: NetworkSpec,
        rules: skep_model::LocalAddressing,
    ) -> Result<String, HostError> {
        let engine = self.engine.started().await?;
        self.engine
            .detached(async move { Ok(engine.networks.create(spec, rules).await?.id.to_string()) })
            .await
    }

    fn host_ranges(&self) -> skep_model::HostRanges {
        skep_engine::host_ranges().unwrap_or_default()
    }

    async fn network_remove(&self, reference: &str) -> Result<(), HostError> {
        let (engine, reference) = (self.engine.started().await?, reference.to_owned());
        self.engine.detached(async move { engine.networks.remove(&reference).await }).await
    }

    async fn networks_prune(&self, wanted: Vec<String>) -> Result<Vec<String>, HostError> {
        let Some(engine) = self.engine.running() else { return Ok(Vec::new()) };
        engine.networks.prune(|network| wanted.contains(&network.id.to_string())).await.map_err(refused)
    }

    async fn network_connect(&self, container: &str, place: NamedNetwork) -> Result<(), HostError> {
        let (containers, attachments) = (self.engine.containers(container)?, self.engine.attachments());
        let container = container.to_owned();
        self.engine
            .detached(async move { containers.connections.connect(&container, place, &*attachments).await })
            .await
    }

    async fn network_disconnect(&self, container: &str, network: &str) -> Result<(), HostError> {
        let containers = self.engine.containers(container)?;
        let (container, network) = (container.to_owned(), network.to_owned());
        self.engine
            .detached(async move { containers.connections.disconnect(&container, &network).await })
            .await
    }
}

fn shown(network: &skep_model::Network) -> Network {
    Network { scope: "local".into(), driver: "bridge".into(), ..Network::from(network) }
}

fn with_containers(engine: &Engine, network: &skep_model::Network) -> Network {
    let id = network.id.to_string();
    let place = |info: &ContainerInfo| {
        let connection = info.networks.iter().find(|connection| connection.network == id)?;
        let shown = NetworkContainer {
            name: info.name.clone(),
            endpoint_id: info.id.clone(),
            mac_address: info.mac_address(),
            ipv4_address: format!("{}/{}", connection.address, connection.prefix_bits),
            ipv6_address: connection
                .address6()
                .zip(network.subnet6)
                .map(|(address, subnet)| format!("{address}/{}", subnet.prefix_bits))
                .unwrap_or_default(),
        };
        Some((info.id.clone(), shown))
    };
    let containers = engine.containers.store.all();
    let mut shown = shown(network);
    shown.ipam.show_local(&engine.networks.addressing(network.id));
    Network {
        containers: containers.iter().filter_map(|container| place(&container.info)).collect(),
        ..shown
    }
}
