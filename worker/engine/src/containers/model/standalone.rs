//! The part of a container's record that only standalone containers have.

use std::net::{Ipv4Addr, Ipv6Addr};

use serde::{Deserialize, Serialize};
use skep_keeper::config::ContainerConfig;
use skep_model::{Labels, NamedNetwork, StandaloneNetwork};

use super::host_settings::{Launch, StoredHostSettings};
use super::restart_policy::Restarts;
use crate::networks::connection::HostPort;

/// What is needed to start a standalone container, and whether it was started. Part of the container's
/// record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StandaloneRecord {
    /// The configuration for the keeper.
    pub config: ContainerConfig,
    /// The networks that it is connected to while it runs.
    pub network: StoredNetwork,
    /// Host ports that lead to it while it runs, as requested: `published` 0 asks for any free port.
    pub ports: Vec<HostPort>,
    /// True if it is removed as soon as it has ended.
    pub auto_remove: bool,
    /// True if its standard input stays open after a client has disconnected.
    #[serde(default)]
    pub stdin_stays_open: bool,
    /// True from its first start on. If the keeper does not know a started container, it has ended.
    #[serde(default)]
    pub started: bool,
    /// When it is started again by itself.
    #[serde(default)]
    pub restarts: Restarts,
    /// The node's part of the settings in the words of the request, to be shown again.
    #[serde(default)]
    pub requested: String,
    /// The same for those of its own settings that the record has nowhere else.
    #[serde(default)]
    pub requested_config: String,
    /// The managers' id of the attachment that its addresses on swarm networks belong to; none while it does
    /// not run.
    #[serde(default)]
    pub attachment: Option<String>,
    /// Swarm networks that it was connected to while it runs: their ids, and the managers' ids of the attachments.
    #[serde(default)]
    pub joined: Vec<(String, String)>,
    /// What it uses of its node and of other containers.
    #[serde(default, rename = "surroundings")]
    pub host_settings: StoredHostSettings,
}

impl StandaloneRecord {
    /// How its process is created.
    pub(crate) fn launch(&self) -> Launch {
        Launch { config: self.config.clone(), host_settings: self.host_settings.clone() }
    }

    /// The managers' ids of all its attachments.
    pub(crate) fn attachments(&self) -> impl Iterator<Item = &String> {
        self.attachment.iter().chain(self.joined.iter().map(|(_, id)| id))
    }
}

/// [`StandaloneNetwork`] as stored on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoredNetwork {
    /// The node's default network.
    Bridge,
    /// No network.
    None,
    Host,
    /// The network of the container with this id.
    Container(String),
    /// Networks of the node or the swarm.
    Named(Vec<StoredPlace>),
}

/// [`NamedNetwork`] as stored on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredPlace {
    network: String,
    aliases: Vec<String>,
    address: Option<Ipv4Addr>,
    address6: Option<Ipv6Addr>,
    options: Labels,
    links: Vec<(String, String)>,
}

impl StoredNetwork {
    /// One word for it, as in Docker's `NetworkMode`.
    pub fn word(&self) -> String {
        match self {
            Self::Bridge => skep_model::limits::LOCAL_NAME.into(),
            Self::None => "none".into(),
            Self::Host => "host".into(),
            Self::Container(id) => format!("container:{id}"),
            Self::Named(_) => self.places().into_iter().next().map(|place| place.network).unwrap_or_default(),
        }
    }

    /// The container whose network it shares.
    pub(crate) fn beside(&self) -> Option<&str> {
        if let Self::Container(id) = self { Some(id) } else { None }
    }

    /// A container's networks.
    pub(crate) fn named(places: Vec<NamedNetwork>) -> Self {
        let stored = |place: NamedNetwork| {
            let NamedNetwork { network, aliases, address, address6, options, links } = place;
            StoredPlace { network, aliases, address, address6, options, links }
        };
        Self::Named(places.into_iter().map(stored).collect())
    }

    /// The networks of its own that a container is connected to.
    pub fn places(&self) -> Vec<NamedNetwork> {
        match self {
            Self::None | Self::Host | Self::Container(_) => Vec::new(),
            Self::Bridge => vec![NamedNetwork {
                network: skep_model::limits::LOCAL_NAME.into(),
                ..NamedNetwork::default()
            }],
            Self::Named(places) => {
                let named = |stored: &StoredPlace| {
                    let StoredPlace { network, aliases, address, address6, options, links } = stored.clone();
                    NamedNetwork { network, aliases, address, address6, options, links }
                };
                places.iter().map(named).collect()
            }
        }
    }
}

impl From<&StandaloneNetwork> for StoredNetwork {
    fn from(network: &StandaloneNetwork) -> Self {
        match network {
            StandaloneNetwork::Bridge => Self::Bridge,
            StandaloneNetwork::None => Self::None,
            StandaloneNetwork::Host => Self::Host,
            StandaloneNetwork::Container(other) => Self::Container(other.clone()),
            StandaloneNetwork::Named(places) => Self::named(places.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn networks_are_read_back() {
        let place = NamedNetwork {
            network: "net".into(),
            aliases: vec!["a".into(), "b".into()],
            ..Default::default()
        };
        assert_eq!(StoredNetwork::named(vec![place.clone()]).places(), [place]);
        assert_eq!(StoredNetwork::Bridge.places()[0].network, "bridge");
    }
}
