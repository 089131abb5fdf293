//! The networks of a standalone container.

use std::collections::BTreeMap;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use skep_model::{Labels, LinkOptions, NamedNetwork, StandaloneNetwork};

use crate::Unsupported;

/// How the hardware addresses of containers begin (`worker/network`).
const OWN_MAC_PREFIX: &str = "02:6b:";

/// The networks that a new container should be connected to.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkingConfig {
    /// Settings by network name.
    pub endpoints_config: Option<BTreeMap<String, Option<EndpointSettings>>>,
}

/// A container's settings on one network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EndpointSettings {
    /// Additional names on the network, besides the container's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aliases: Option<Vec<String>>,
    /// The address that the container should have there.
    #[serde(rename = "IPAMConfig", skip_serializing_if = "Option::is_none")]
    pub ipam_config: Option<EndpointAddress>,
    /// Names that only this container knows, as `CONTAINER:NAME`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub links: Option<Vec<String>>,
    /// One that Skep has given to a container is passed over, because tools send back what they
    /// have inspected.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mac_address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub driver_opts: Option<Labels>,
}

/// The address that a container should have on a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct EndpointAddress {
    #[serde(rename = "IPv4Address", skip_serializing_if = "String::is_empty")]
    pub ipv4_address: String,
    #[serde(rename = "IPv6Address", skip_serializing_if = "String::is_empty")]
    pub ipv6_address: String,
}

/// The body of `POST /networks/{id}/connect`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkConnect {
    pub container: String,
    /// Its settings on the network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint_config: Option<EndpointSettings>,
}

/// The body of `POST /networks/{id}/disconnect`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkDisconnect {
    pub container: String,
    /// Has no effect: a container that cannot be reached is disconnected anyway.
    pub force: bool,
}

impl EndpointSettings {
    /// A container's place on this network, with these settings.
    ///
    /// # Errors
    /// When the address or a link cannot be read.
    pub fn place(self, network: String) -> Result<NamedNetwork, Unsupported> {
        let mut options = self.driver_opts.unwrap_or_default();
        options.extend(mac_option(&self.mac_address));
        let wanted = self.ipam_config.unwrap_or_default();
        let address = chosen("IPv4", &wanted.ipv4_address)?;
        let address6 = chosen("IPv6", &wanted.ipv6_address)?;
        let links = self.links.unwrap_or_default();
        let links = links.iter().map(|text| link(text)).collect::<Result<_, _>>()?;
        Ok(NamedNetwork {
            network,
            aliases: self.aliases.unwrap_or_default(),
            address,
            address6,
            options,
            links,
        })
    }
}

fn chosen<T: FromStr>(family: &str, text: &str) -> Result<Option<T>, Unsupported> {
    let wrong = |_| {
        Unsupported::value(
            &format!("IPAMConfig.{family}Address"),
            format!("'{text}' is not an {family} address"),
        )
    };
    (!text.is_empty()).then(|| text.parse().map_err(wrong)).transpose()
}

fn mac_option(mac: &str) -> Option<(String, String)> {
    (!mac.is_empty() && !mac.starts_with(OWN_MAC_PREFIX)).then(|| (LinkOptions::MAC.into(), mac.into()))
}

/// Reads `CONTAINER:NAME`. Without a name, the container's own is meant. Paths like `/db:/web/db`, as Docker shows
/// links, are read too.
fn link(text: &str) -> Result<(String, String), Unsupported> {
    let (container, name) = text.split_once(':').unwrap_or((text, text));
    let last = |path: &str| path.rsplit('/').next().unwrap_or_default().to_owned();
    match (last(name), last(container)) {
        (name, container) if !name.is_empty() && !container.is_empty() => Ok((name, container)),
        _ => Err(Unsupported::value("Links", format!("'{text}': write CONTAINER or CONTAINER:NAME"))),
    }
}

/// Combines the fields in which Docker's clients name networks. `links` and `mac` are those of the first network.
pub(crate) fn network(
    mode: &str,
    config: NetworkingConfig,
    links: &[String],
    mac: &str,
) -> Result<StandaloneNetwork, Unsupported> {
    let refused = |reason: String| Err(Unsupported::value("HostConfig.NetworkMode", reason));
    let mut places = Vec::new();
    for (network, settings) in config.endpoints_config.unwrap_or_default() {
        let network = if matches!(network.as_str(), "" | "default") { "bridge".into() } else { network };
        places.push(settings.unwrap_or_default().place(network)?);
    }
    let alone = match mode {
        "none" => Some(StandaloneNetwork::None),
        "host" => Some(StandaloneNetwork::Host),
        mode => mode.strip_prefix("container:").map(|other| StandaloneNetwork::Container(other.into())),
    };
    if let Some(alone) = alone {
        return match places.iter().find(|place| place.network != mode && place.network != "bridge") {
            Some(place) => refused(format!(
                "'{mode}' and {}: a container with the network {mode} cannot be on other networks too",
                place.network
            )),
            None if !links.is_empty() => {
                refused(format!("'{mode}': a container needs a network of its own for links"))
            }
            None if mac_option(mac).is_some() || places.iter().any(|place| !place.options.is_empty()) => {
                refused(format!(
                    "'{mode}': a container needs a network of its own for a MAC address or driver options"
                ))
            }
            None => Ok(alone),
        };
    }
    let first = match (mode, places.first()) {
        ("" | "default", Some(place)) => place.network.clone(),
        ("" | "default", None) => "bridge".into(),
        (mode, _) => mode.to_owned(),
    };
    let at = places.iter().position(|place| place.network == first).unwrap_or_else(|| {
        places.push(NamedNetwork { network: first, ..NamedNetwork::default() });
        places.len() - 1
    });
    places.swap(0, at);
    places[0].options.extend(mac_option(mac));
    for text in links {
        let link = link(text)?;
        if !places[0].links.contains(&link) {
            places[0].links.push(link);
        }
    }
    let plain = NamedNetwork { network: "bridge".into(), ..NamedNetwork::default() };
    // Containers on this network are found by name anyway.
    let is_plain = places.len() == 1 && NamedNetwork { aliases: Vec::new(), ..places[0].clone() } == plain;
    Ok(if is_plain { StandaloneNetwork::Bridge } else { StandaloneNetwork::Named(places) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(mode: &str, config: &str, links: &[&str]) -> Result<StandaloneNetwork, String> {
        let config = serde_json::from_str(config).unwrap();
        let links: Vec<String> = links.iter().map(ToString::to_string).collect();
        network(mode, config, &links, "").map_err(|error| error.to_string())
    }

    #[test]
    fn the_first_network_is_that_of_the_mode() {
        let config = r#"{"EndpointsConfig":{"a":null,"b":{"Aliases":["db"],"IPAMConfig":{"IPv4Address":"10.9.0.5"}}}}"#;
        let StandaloneNetwork::Named(places) = read("b", config, &["/x:/b/y", "z"]).unwrap() else {
            panic!()
        };
        assert_eq!((places[0].network.as_str(), places[1].network.as_str()), ("b", "a"));
        assert_eq!((places[0].aliases.join(","), places[0].address), ("db".into(), "10.9.0.5".parse().ok()));
        assert_eq!(places[0].links, [("y".into(), "x".into()), ("z".into(), "z".into())]);
        assert!(
            matches!(read("", config, &[]).unwrap(), StandaloneNetwork::Named(all) if all[0].network == "a")
        );
    }

    #[test]
    fn some_modes_allow_no_other_network() {
        let other = r#"{"EndpointsConfig":{"a":null}}"#;
        for mode in ["none", "host", "container:x"] {
            assert!(read(mode, other, &[]).unwrap_err().contains("cannot be on other networks"), "{mode}");
            assert!(read(mode, "{}", &["a"]).is_err());
        }
        assert_eq!(read("container:x", "{}", &[]).unwrap(), StandaloneNetwork::Container("x".into()));
        let own = r#"{"EndpointsConfig":{"default":{"Aliases":["x"]}}}"#;
        assert_eq!(read("default", own, &[]).unwrap(), StandaloneNetwork::Bridge);
        assert_eq!(read("", "{}", &[]).unwrap(), StandaloneNetwork::Bridge);
        assert!(read("b", r#"{"EndpointsConfig":{"b":{"IPAMConfig":{"IPv4Address":"x"}}}}"#, &[]).is_err());
    }
}
