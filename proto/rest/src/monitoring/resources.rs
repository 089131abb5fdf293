//! The secrets, configs, networks and volumes of a swarm, with their users. Docker's API does not have this.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Why each service, by name, needs something: `current` if its spec names it, `old tasks` if only tasks that a rollout
/// has yet to replace do, or `rollback`.
pub type ResourceUsers = BTreeMap<String, String>;

/// The answer to `GET /overview/resources`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ResourcesOverview {
    pub secrets: Vec<ContentOverview>,
    pub configs: Vec<ContentOverview>,
    /// Without the networks of single nodes.
    pub networks: Vec<NetworkOverview>,
    /// Named volumes, once for each node that has one.
    pub volumes: Vec<VolumeOverview>,
}

/// A secret or config, without its content.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContentOverview {
    pub name: String,
    /// Empty if it belongs to no stack.
    pub stack: String,
    /// The number of its current content, from 1.
    pub version: u64,
    /// When it got that content, in seconds since 1970.
    pub since: u64,
    pub users: ResourceUsers,
}

/// A network of the swarm.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkOverview {
    pub name: String,
    /// Empty if it belongs to no stack.
    pub stack: String,
    /// In CIDR form.
    pub subnets: Vec<String>,
    /// Those of `ingress`, `internal`, `encrypted` and `attachable` that apply.
    pub options: Vec<String>,
    pub users: ResourceUsers,
    /// The names of attached standalone containers.
    pub containers: Vec<String>,
}

/// One node's copy of a volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VolumeOverview {
    pub name: String,
    /// The id of the node, which may have been removed.
    pub node: String,
    pub hostname: String,
    /// The services that name the volume, on whichever node.
    pub users: ResourceUsers,
    /// The slots that wait for this copy if its node is unavailable, like `db.1`.
    pub slots: Vec<String>,
    /// One for each slot that has left newer data on another node.
    pub warnings: Vec<String>,
    pub protection: Option<crate::VolumeProtection>,
}
