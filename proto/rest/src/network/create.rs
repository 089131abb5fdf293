//! Requests to create and prune networks, and their answers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model::NetworkSpec;

use super::addresses::{addresses, asked};
use super::inspect::{ConfigReference, options};
use crate::{Ipam, Unsupported};

/// The supported driver options.
const OPTIONS: &[&str] = &["encrypted", NetworkSpec::MTU_OPTION];
/// Options of Docker's bridges without an effect here, with the only value that is accepted, if there is one.
const BRIDGE_OPTIONS: &[(&str, Option<&str>)] = &[
    ("com.docker.network.bridge.name", None),
    ("com.docker.network.bridge.enable_icc", Some("true")),
    ("com.docker.network.bridge.enable_ip_masquerade", Some("true")),
];

/// The body of `POST /networks/create`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkCreate {
    pub name: String,
    /// `overlay` for a network of the swarm, `bridge` for one of this node. If it is empty, the scope decides,
    /// and without one it is `bridge`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub driver: String,
    /// True if containers on it must not reach outside.
    pub internal: bool,
    /// True if standalone containers may attach.
    #[serde(skip_serializing_if = "is_false")]
    pub attachable: bool,
    /// Not supported, because the ingress network is created together with the swarm.
    #[serde(skip_serializing_if = "is_false")]
    pub ingress: bool,
    pub labels: Option<BTreeMap<String, String>>,
    /// The driver options: `encrypted` for networks of the swarm. Those of Docker's bridges that ask for what is so
    /// anyway are accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<BTreeMap<String, String>>,
    /// `swarm` or `local`, as the driver says, or empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub scope: String,
    /// Has no effect. Names are always unique.
    #[serde(skip_serializing_if = "is_false")]
    pub check_duplicate: bool,
    /// Only true is supported.
    #[serde(rename = "EnableIPv4", skip_serializing_if = "Option::is_none")]
    pub enable_ipv4: Option<bool>,
    /// Whether it has IPv6 addresses in addition to IPv4.
    #[serde(rename = "EnableIPv6", skip_serializing_if = "Option::is_none")]
    pub enable_ipv6: Option<bool>,
    /// The requested subnets; allocated automatically if none.
    #[serde(rename = "IPAM", skip_serializing_if = "Option::is_none")]
    pub ipam: Option<Ipam>,
    /// Not supported.
    #[serde(skip_serializing_if = "is_false")]
    pub config_only: bool,
    /// Not supported.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config_from: Option<ConfigReference>,
}

/// The answer to a network's creation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkCreated {
    pub id: String,
    /// A warning for the user.
    pub warning: String,
}

/// The answer to `POST /networks/prune`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworksPruned {
    /// The names of the networks that were removed.
    pub networks_deleted: Option<Vec<String>>,
}

fn is_false(flag: &bool) -> bool {
    !flag
}

impl From<&NetworkSpec> for NetworkCreate {
    fn from(spec: &NetworkSpec) -> Self {
        let config = asked(spec);
        Self {
            name: spec.name.clone(),
            driver: "overlay".into(),
            internal: spec.internal,
            attachable: spec.attachable,
            labels: Some(spec.labels.clone()),
            options: Some(options(spec)).filter(|options| !options.is_empty()),
            enable_ipv6: spec.ipv6.then_some(true),
            ipam: (!config.is_empty()).then(|| Ipam { config: Some(config), ..Ipam::default() }),
            ..Self::default()
        }
    }
}

impl TryFrom<NetworkCreate> for NetworkSpec {
    type Error = Unsupported;

    fn try_from(create: NetworkCreate) -> Result<Self, Unsupported> {
        create.refuse_unknown()?;
        let options = create.options.unwrap_or_default();
        let mut spec = Self {
            name: create.name,
            labels: create.labels.unwrap_or_default(),
            internal: create.internal,
            attachable: create.attachable,
            encrypted: encrypted(&options)?,
            options,
            ipv6: create.enable_ipv6 == Some(true),
            ..Self::default()
        };
        if let Some(ipam) = create.ipam {
            addresses(ipam, &mut spec)?;
        }
        // As in Docker, 0 asks for the default.
        if let (Some(text), None) =
            (spec.options.get(Self::MTU_OPTION).filter(|text| *text != "0"), spec.mtu())
        {
            let reason = format!("'{text}' is not an MTU: use 68 to 65535 bytes, with IPv6 at least 1280");
            return Err(Unsupported::value("Options", reason));
        }
        Ok(spec)
    }
}

impl NetworkCreate {
    /// Whether it is a network of this node alone.
    ///
    /// # Errors
    /// If there is no such driver, or the scope does not fit it.
    pub fn is_local(&self) -> Result<bool, Unsupported> {
        let is_local = match self.driver.as_str() {
            "" => self.scope != "swarm",
            "bridge" => true,
            "overlay" => false,
            other => {
                let reason = format!("'{other}' is not a network driver of Skep; use overlay or bridge");
                return Err(Unsupported::value("Driver", reason));
            }
        };
        let scope = if is_local { "local" } else { "swarm" };
        if !self.scope.is_empty() && self.scope != scope {
            let reason =
                format!("'{}': networks with the driver {} have the scope {scope}", self.scope, self.driver);
            return Err(Unsupported::value("Scope", reason));
        }
        Ok(is_local)
    }

    fn refuse_unknown(&self) -> Result<(), Unsupported> {
        let refused = |field: &str, reason: &str| Err(Unsupported::value(field, reason));
        self.is_local()?;
        if self.enable_ipv4 == Some(false) {
            return refused("EnableIPv4", "networks of Skep have IPv4 addresses");
        }
        if self.ingress {
            return refused(
                "Ingress",
                "the ingress network is created with the swarm, and there is only one; choose its addresses with \
                 \"swarm init --default-addr-pool\"",
            );
        }
        let copied = self.config_from.as_ref().is_some_and(|from| !from.network.is_empty());
        if self.config_only || copied {
            let field = if self.config_only { "ConfigOnly" } else { "ConfigFrom" };
            return refused(
                field,
                "swarm networks cannot share a configuration: give the subnet and options with the network itself",
            );
        }
        Ok(())
    }
}

/// Whether the options request encryption. Returns an error for unknown options.
fn encrypted(options: &BTreeMap<String, String>) -> Result<bool, Unsupported> {
    let is_known = |(key, value): &(&String, &String)| {
        OPTIONS.contains(&key.as_str())
            || BRIDGE_OPTIONS
                .iter()
                .any(|(known, fixed)| key == known && fixed.is_none_or(|fixed| value == &fixed))
    };
    if let Some((unknown, _)) = options.iter().find(|option| !is_known(option)) {
        let reason =
            format!("'{unknown}' is not an option of Skep's networks; known: {}", OPTIONS.join(", "));
        return Err(Unsupported::value("Options", reason));
    }
    // For Docker the key alone turns it on, whatever its value.
    Ok(options.get("encrypted").is_some_and(|word| !matches!(word.as_str(), "false" | "0")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<NetworkSpec, String> {
        let create: NetworkCreate =
            crate::read_request(text.as_bytes()).map_err(|error| error.to_string())?;
        create.try_into().map_err(|error: Unsupported| error.to_string())
    }

    #[test]
    fn what_docker_sends_is_read() {
        let sent = r#"{"Name":"web","Driver":"overlay","Scope":"","EnableIPv4":true,"EnableIPv6":false,
            "IPAM":{"Driver":"default","Options":{},"Config":[{"Subnet":"10.5.0.0/16","IPRange":"10.5.1.0/24",
            "Gateway":"10.5.0.1","AuxiliaryAddresses":{}}]},"Internal":true,"Attachable":true,"Ingress":false,
            "ConfigOnly":false,"ConfigFrom":{"Network":""},"Options":{"encrypted":""},"Labels":{"a":"b"}}"#;
        let spec = read(sent).unwrap();
        assert_eq!(spec.subnet, "10.5.0.0/16".parse().ok());
        assert_eq!(spec.ip_range, "10.5.1.0/24".parse().ok());
        assert_eq!(spec.gateway, "10.5.0.1".parse().ok());
        assert!(spec.attachable && spec.internal && spec.encrypted);
        assert_eq!((spec.labels["a"].as_str(), spec.options["encrypted"].as_str()), ("b", ""));
        // The same way as in a stack deployment.
        let again: NetworkSpec = NetworkCreate::from(&spec).try_into().unwrap();
        assert_eq!(again, spec);
        let plain = r#"{"Name":"web","IPAM":{"Driver":"default","Options":null,"Config":[]},"Options":{"encrypted":"false"}}"#;
        let plain = read(plain).unwrap();
        assert!(plain.subnet.is_none() && !plain.encrypted);
        let small =
            read(r#"{"Options":{"encrypted":"yes","com.docker.network.driver.mtu":"1400"}}"#).unwrap();
        assert_eq!((small.encrypted, small.mtu()), (true, Some(1400)));
    }

    #[test]
    fn an_ipv6_subnet_stands_beside_the_ipv4_one() {
        let sent = r#"{"Name":"web","EnableIPv6":true,"IPAM":{"Config":[{"Subnet":"fd00:1::/64"},
            {"Subnet":"10.5.0.0/16","Gateway":"10.5.0.9"}]}}"#;
        let spec = read(sent).unwrap();
        assert_eq!(spec.subnet, "10.5.0.0/16".parse().ok());
        assert_eq!((spec.ipv6, spec.subnet6), (true, "fd00:1::/64".parse().ok()));
        assert_eq!(spec.gateway, "10.5.0.9".parse().ok());
        let again: NetworkSpec = NetworkCreate::from(&spec).try_into().unwrap();
        assert_eq!(again, spec);
        let chosen = read(r#"{"Name":"web","EnableIPv6":true}"#).unwrap();
        assert!(chosen.ipv6 && chosen.subnet6.is_none());
        assert_eq!(NetworkSpec::try_from(NetworkCreate::from(&chosen)), Ok(chosen));
    }

    #[test]
    fn what_is_not_known_is_refused_by_name_with_the_reason() {
        for (field, reported) in [
            (
                r#""Driver":"macvlan""#,
                "Driver: 'macvlan' is not a network driver of Skep; use overlay or bridge",
            ),
            (r#""Driver":"bridge","Scope":"swarm""#, "Scope: 'swarm': networks with the driver bridge"),
            (r#""EnableIPv4":false"#, "EnableIPv4: "),
            (r#""Ingress":true"#, "Ingress: the ingress network is created with the swarm"),
            (r#""ConfigOnly":true"#, "ConfigOnly: "),
            (r#""ConfigFrom":{"Network":"x"}"#, "ConfigFrom: "),
            (
                r#""Options":{"mtu":"1"}"#,
                "Options: 'mtu' is not an option of Skep's networks; known: encrypted",
            ),
            (r#""Options":{"com.docker.network.driver.mtu":"9"}"#, "Options: '9' is not an MTU"),
            (r#""IPAM":{"Driver":"x"}"#, "IPAM.Driver: 'x' is not known"),
            (r#""IPAM":{"Options":{"a":"b"}}"#, "IPAM.Options: 'a'"),
            (r#""IPAM":{"Config":[{},{}]}"#, "IPAM.Config: a network of Skep has one IPv4 subnet, not 2"),
            (r#""IPAM":{"Config":[{"Subnet":"x"}]}"#, "IPAM.Config.Subnet: 'x' is not a subnet"),
            (
                r#""IPAM":{"Config":[{"Subnet":"fd00::/64"},{"Subnet":"fd01::/64"}]}"#,
                "IPAM.Config: a network of Skep has one IPv6 subnet, not 2",
            ),
            (
                r#""IPAM":{"Config":[{"Subnet":"fd00::/x"}]}"#,
                "IPAM.Config.Subnet: 'fd00::/x' is not a subnet",
            ),
            (
                r#""IPAM":{"Config":[{"Subnet":"fd00::/64","Gateway":"fd00::9"}]}"#,
                "IPAM.Config.Gateway: fd00::9 cannot be chosen",
            ),
            (
                r#""IPAM":{"Config":[{"Subnet":"fd00::/64","IPRange":"fd00::/96"}]}"#,
                "IPAM.Config.IPRange: fd00::/96 cannot be chosen",
            ),
            (r#""IPAM":{"Config":[{"Gateway":"x"}]}"#, "IPAM.Config.Gateway: 'x' is not an IPv4 address"),
            (
                r#""IPAM":{"Config":[{"AuxiliaryAddresses":{"a":"10.0.0.1"}}]}"#,
                "IPAM.Config.AuxiliaryAddresses: ",
            ),
        ] {
            let refused = read(&format!(r#"{{"Name":"web",{field}}}"#)).unwrap_err();
            assert!(refused.starts_with(reported), "{field}: {refused}");
        }
    }
}
