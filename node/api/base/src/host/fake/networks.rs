//! What the fake node answers about networks.

use skep_macros::boxed_async;
use skep_model::{NamedNetwork, NetworkSpec};
use skep_rest::Network;

use super::node::{FakeHost, missing};
use crate::host::containers::ContainerHost;
use crate::host::error::HostError;
use crate::host::networks::NetworkHost;

#[boxed_async]
impl NetworkHost for FakeHost {
    fn local_networks(&self) -> Vec<Network> {
        let created = "1970-01-01T00:00:00Z".into();
        vec![Network {
            name: "bridge".into(),
            id: "b1".into(),
            driver: "bridge".into(),
            scope: "local".into(),
            created,
            ..Network::default()
        }]
    }

    async fn network_create(
        &self,
        spec: NetworkSpec,
        _: skep_model::LocalAddressing,
    ) -> Result<String, HostError> {
        Ok(format!("id-of-{}", spec.name))
    }

    async fn network_remove(&self, reference: &str) -> Result<(), HostError> {
        Err(missing(format!("network {reference} not found")))
    }

    async fn networks_prune(&self, _wanted: Vec<String>) -> Result<Vec<String>, HostError> {
        Ok(Vec::new())
    }

    async fn network_connect(&self, container: &str, _place: NamedNetwork) -> Result<(), HostError> {
        self.container(container).map(drop)
    }

    async fn network_disconnect(&self, container: &str, _network: &str) -> Result<(), HostError> {
        self.container(container).map(drop)
    }
}
