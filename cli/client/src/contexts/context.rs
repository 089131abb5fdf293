//! One context.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_rest::DEFAULT_HOST;

use crate::failure::Failure;
use crate::{Client, SWARM_SCHEME, TlsMaterial};

/// A daemon with a name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Context {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// The daemon's address, as for `--host`.
    pub host: String,
    /// What a `tcp://` address needs.
    #[serde(flatten)]
    pub tls: TlsMaterial,
    /// The user's key for a `swarm://` address. Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_key: Option<UserKey>,
    /// How ssh reaches the hosts that `skep node add` has added, by node id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub nodes: BTreeMap<String, String>,
    /// The id of the swarm of these nodes.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub swarm_id: String,
    /// The managers as the swarm last named them: their node ids, or with a user's key their addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub managers: Vec<String>,
    /// Whether the user may have meant another swarm since then. No node stands in until the host has said which one it manages.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unverified: bool,
}

impl Context {
    /// The default context: the daemon of `SKEP_HOST`, or of this host.
    pub fn of_environment(host: Option<String>) -> Self {
        let description = "Current SKEP_HOST based configuration".to_owned();
        let host = host.unwrap_or_else(|| DEFAULT_HOST.to_owned());
        Self { description, host, ..Self::default() }
    }

    /// After a change of its host, or of that host's swarm.
    pub fn forget_swarm(&mut self) {
        (self.swarm_id, self.managers) = Default::default();
        self.is_unverified = !self.nodes.is_empty();
    }

    /// Makes sure that the address can be used.
    pub fn check(&self) -> Result<(), Failure> {
        self.client(false).map(drop)
    }

    pub fn client(&self, debug: bool) -> Result<Client, Failure> {
        let Some(UserKey(key)) = self.user_key.as_ref().filter(|_| self.host.starts_with(SWARM_SCHEME))
        else {
            return Client::with_tls(Some(&self.host), &self.tls, debug);
        };
        let damaged = |error| Failure::Invalid(format!("the key of this context cannot be used: {error}"));
        let client = Client::for_swarm(key.parse().map_err(damaged)?, None, Some(&self.host), debug)?;
        if let Some(managers) = client.connections.endpoint.managers() {
            managers.add(&self.managers);
        }
        Ok(client)
    }
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserKey(pub String);

impl std::fmt::Debug for UserKey {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("UserKey(..)")
    }
}
