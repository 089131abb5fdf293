//! What is read from a running swarm.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// The objects of a swarm, each as Docker's API lists it.
#[derive(Clone, Debug, Default)]
pub struct SwarmObjects {
    /// The swarm itself (`GET /swarm`).
    pub cluster: Value,
    /// The services (`GET /services`).
    pub services: Vec<Value>,
    /// The networks (`GET /networks`).
    pub networks: Vec<Value>,
    /// The configs (`GET /configs`).
    pub configs: Vec<Value>,
    /// The `Release` in the specs of Skep's stacks (`GET /stacks/{name}`), by their names.
    pub release_policies: BTreeMap<String, Value>,
    pub traefik: TraefikOptions,
}

/// What the user says about Traefik.
#[derive(Clone, Debug, Default)]
pub struct TraefikOptions {
    /// Whether its labels become routes even if a service has ports 80 or 443, which routes need.
    pub is_replaced: bool,
    /// Its service, if there are several.
    pub service: Option<String>,
    /// The names and texts of all its files that are not configs; none if the user has not said which there are.
    pub files: Option<Vec<(String, String)>>,
    /// Entry points that count as public, whatever their ports.
    pub public_entry_points: Vec<String>,
}

impl SwarmObjects {
    /// The ids of networks that services use and that are not here. Docker does not list its network `host`.
    pub fn missing_networks(&self) -> BTreeSet<String> {
        let lists = self.services.iter().map(|service| &service["Spec"]["TaskTemplate"]["Networks"]);
        let used =
            lists.filter_map(Value::as_array).flatten().filter_map(|network| network["Target"].as_str());
        let known = |id: &&str| self.networks.iter().any(|network| network["Id"] == *id);
        used.filter(|id| !known(id)).map(str::to_owned).collect()
    }
}
