//! The value of `--network`: a name, or `name=NETWORK,alias=NAME,ip=ADDRESS` as in Docker.

use skep_rest::{EndpointAddress, EndpointSettings};

/// A network, with what is special to the container there.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct NetworkFlag {
    pub(super) name: String,
    aliases: Vec<String>,
    ip: Option<String>,
    ip6: Option<String>,
    mac: String,
    options: Vec<String>,
}

/// Reads the flag's value.
pub(super) fn parse(text: &str) -> Result<NetworkFlag, String> {
    if !text.contains('=') {
        return Ok(NetworkFlag { name: text.to_owned(), ..NetworkFlag::default() });
    }
    let mut flag = NetworkFlag::default();
    for part in text.split(',') {
        let (key, value) = part.split_once('=').ok_or_else(|| format!("'{part}': write KEY=VALUE"))?;
        match key {
            "name" => flag.name = value.to_owned(),
            "alias" => flag.aliases.push(value.to_owned()),
            "ip" => flag.ip = Some(value.to_owned()),
            "ip6" => flag.ip6 = Some(value.to_owned()),
            "mac-address" => flag.mac = value.to_owned(),
            "driver-opt" => flag.options.push(value.to_owned()),
            _ => {
                return Err(format!(
                    "'{key}' is not known; use name, alias, ip, ip6, mac-address and driver-opt"
                ));
            }
        }
    }
    if flag.name.is_empty() { Err("name=NETWORK is missing".into()) } else { Ok(flag) }
}

impl NetworkFlag {
    /// The settings, with the aliases and the addresses that other flags name.
    pub(super) fn settings(&self, aliases: &[String], [ip, ip6]: [Option<&String>; 2]) -> EndpointSettings {
        let aliases: Vec<_> = self.aliases.iter().chain(aliases).cloned().collect();
        EndpointSettings {
            aliases: (!aliases.is_empty()).then_some(aliases),
            ipam_config: Some(EndpointAddress {
                ipv4_address: self.ip.as_ref().or(ip).cloned().unwrap_or_default(),
                ipv6_address: self.ip6.as_ref().or(ip6).cloned().unwrap_or_default(),
            }),
            mac_address: self.mac.clone(),
            driver_opts: Some(skep_terminal::flag_values::pairs(&self.options)),
            ..EndpointSettings::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_are_read() {
        assert_eq!(parse("web").unwrap().name, "web");
        let flag = parse("name=web,alias=a,alias=b,ip=10.0.0.9").unwrap();
        let settings = flag.settings(&["c".into()], [None; 2]);
        assert_eq!((flag.name.as_str(), settings.aliases.unwrap().join(" ")), ("web", "a b c".into()));
        assert_eq!(settings.ipam_config.unwrap().ipv4_address, "10.0.0.9");
        for wrong in ["alias=a", "name=a,b", "name=a,mtu=1"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }
}
