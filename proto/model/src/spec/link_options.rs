//! The driver options of a container's connection to a network.

use std::collections::BTreeMap;

use crate::{Invalid, Labels};

/// The options that have an effect. A container has one link for all its networks, so they apply to that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkOptions {
    pub mac: Option<[u8; 6]>,
    /// The link's name in the container.
    pub name: Option<String>,
    /// By names like `net.ipv4.conf.IFNAME.log_martians`.
    pub sysctls: Vec<(String, String)>,
}

impl LinkOptions {
    pub const MAC: &str = "com.docker.network.endpoint.macaddress";
    pub const NAME: &str = "com.docker.network.endpoint.ifname";
    pub const SYSCTLS: &str = "com.docker.network.endpoint.sysctls";

    /// # Errors
    /// If a known option has an invalid value.
    pub fn read(options: &Labels) -> Result<Self, Invalid> {
        let given = |key| options.get(key).map(String::as_str).filter(|text| !text.is_empty());
        let sysctls = given(Self::SYSCTLS).into_iter().flat_map(|list| list.split(','));
        Ok(Self {
            mac: given(Self::MAC).map(parse_mac).transpose()?,
            name: given(Self::NAME).map(parse_name).transpose()?,
            sysctls: sysctls.map(parse_sysctl).collect::<Result<_, _>>()?,
        })
    }

    /// Names the options of a container's networks that have no effect.
    pub fn warnings<'a>(networks: impl IntoIterator<Item = &'a Labels>) -> Vec<String> {
        let mut first = BTreeMap::new();
        let mut warnings = Vec::new();
        for (key, value) in networks.into_iter().flatten() {
            match key.as_str() {
                Self::SYSCTLS => {}
                Self::MAC | Self::NAME => {
                    let used = *first.entry(key).or_insert(value);
                    if used != value {
                        warnings.push(format!("a container has one interface for all its networks, so only one of {used} and {value} is used"));
                    }
                }
                _ => warnings.push(format!("the network driver option {key} is kept, but has no effect")),
            }
        }
        warnings
    }
}

fn parse_mac(text: &str) -> Result<[u8; 6], Invalid> {
    let byte = |part: &str| {
        if part.len() == 2 && !part.starts_with('+') { u8::from_str_radix(part, 16).ok() } else { None }
    };
    let bytes: Option<Vec<u8>> = text.split([':', '-']).map(byte).collect();
    let mac = bytes.and_then(|bytes| <[u8; 6]>::try_from(bytes).ok());
    mac.filter(|mac| mac[0] & 1 == 0 && *mac != [0; 6]).ok_or_else(|| {
        Invalid::new("mac_address", format!("{text:?} is not a unicast MAC address like 02:42:ac:11:00:02"))
    })
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c))
}

fn parse_name(text: &str) -> Result<String, Invalid> {
    if text.len() <= 15 && text.split('.').all(is_word) && !["lo", "all", "default"].contains(&text) {
        return Ok(text.to_owned());
    }
    Err(Invalid::new(
        "driver_opts",
        format!("{text:?} cannot be the name of an interface: use up to 15 letters and digits"),
    ))
}

fn parse_sysctl(text: &str) -> Result<(String, String), Invalid> {
    let (name, value) = text.split_once('=').unwrap_or_default();
    match name.split('.').collect::<Vec<_>>()[..] {
        // Docker's client turns the option into lower case.
        ["net", family @ ("ipv4" | "ipv6" | "mpls"), group, "IFNAME" | "ifname", key]
            if is_word(group) && is_word(key) =>
        {
            Ok((format!("net.{family}.{group}.IFNAME.{key}"), value.to_owned()))
        }
        _ => Err(Invalid::new(
            "driver_opts",
            format!("{text:?} is not a sysctl of an interface, like net.ipv4.conf.IFNAME.log_martians=1"),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn one(key: &str, value: &str) -> Labels {
        [(key.to_owned(), value.to_owned())].into()
    }

    #[test]
    fn known_options_are_checked() {
        let read = |key, value| LinkOptions::read(&one(key, value));
        assert_eq!(
            read(LinkOptions::MAC, "02:42:AC:11:00:0a").unwrap().mac,
            Some([2, 0x42, 0xac, 0x11, 0, 10])
        );
        assert_eq!(
            read(LinkOptions::SYSCTLS, "net.ipv4.conf.ifname.a=1").unwrap().sysctls[0].0,
            "net.ipv4.conf.IFNAME.a"
        );
        for (key, value) in [
            (LinkOptions::MAC, "01:00:00:00:00:01"),
            (LinkOptions::MAC, "02:42"),
            (LinkOptions::NAME, ".."),
            (LinkOptions::NAME, "lo"),
            (LinkOptions::SYSCTLS, "net.ipv4.conf.all.a=1"),
            (LinkOptions::SYSCTLS, "net.ipv4.conf.IFNAME.a/b=1"),
        ] {
            assert!(read(key, value).is_err(), "{value}");
        }
    }

    #[test]
    fn options_without_effect_are_named() {
        let all = [
            one(LinkOptions::NAME, "a"),
            one(LinkOptions::NAME, "a"),
            one(LinkOptions::NAME, "b"),
            one("foo", "1"),
        ];
        let warnings = LinkOptions::warnings(&all);
        assert!(
            matches!(&warnings[..], [two, foo] if two.contains("a and b") && foo.contains("foo")),
            "{warnings:?}"
        );
    }
}
