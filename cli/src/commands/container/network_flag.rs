//! The value of `--network`: a name, or `name=NETWORK,alias=NAME,ip=ADDRESS` as in Docker.

use skep_rest::{EndpointAddress, EndpointSettings};

/// A network, with what is special to the container there.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct NetworkFlag {
    pub(super) name: String,
    aliases: Vec<String>,
    ip: Option<String>,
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
            _ => return Err(format!("'{key}' is not known; use name, alias and ip")),
        }
    }
    if flag.name.is_empty() { Err("name=NETWORK is missing".into()) } else { Ok(flag) }
}

impl NetworkFlag {
    /// The settings, with the aliases and the address that other flags name.
    pub(super) fn settings(&self, aliases: &[String], ip: Option<&String>) -> EndpointSettings {
        let aliases: Vec<_> = self.aliases.iter().chain(aliases).cloned().collect();
        let ip = self.ip.as_ref().or(ip).cloned();
        EndpointSettings {
            aliases: (!aliases.is_empty()).then_some(aliases),
            ipam_config: ip.map(|ipv4_address| EndpointAddress { ipv4_address }),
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
        let settings = flag.settings(&["c".into()], None);
        assert_eq!((flag.name.as_str(), settings.aliases.unwrap().join(" ")), ("web", "a b c".into()));
        assert_eq!(settings.ipam_config.unwrap().ipv4_address, "10.0.0.9");
        for wrong in ["alias=a", "name=a,b", "name=a,mtu=1"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }
}
