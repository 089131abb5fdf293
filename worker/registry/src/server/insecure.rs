//! Decides which registries may be used without a valid certificate or without encryption.

use std::net::IpAddr;

use ipnet::{IpNet, Ipv4Net, Ipv6Net};
use reqwest::Url;

use super::address::host_and_port;
use crate::Error;

/// Registries whose certificates are not checked.
#[derive(Clone, Debug, Default)]
pub(crate) struct Insecure {
    hosts: Vec<String>,
    ranges: Vec<IpNet>,
    /// Whether to check certificates of loopback addresses too. Only for tests.
    checks_loopback: bool,
}

impl Insecure {
    pub(crate) fn new(entries: &[String]) -> Result<Self, Error> {
        let mut insecure = Self::default();
        for entry in entries {
            if let Ok(range) = entry.parse() {
                insecure.ranges.push(range);
                continue;
            }
            let url = Url::parse(&format!("https://{entry}/")).ok();
            let is_host = !entry.contains(['/', '@', '?', '#', '\\']) && !entry.contains(char::is_whitespace);
            if url.is_none() || !is_host {
                return Err(Error::Setting {
                    setting: "insecure-registries",
                    value: entry.clone(),
                    reason: "write HOST, HOST:PORT or a range such as 10.0.0.0/8".into(),
                });
            }
            insecure.hosts.push(entry.to_ascii_lowercase());
        }
        Ok(insecure)
    }

    /// Treats loopback addresses like all others, because tests have no other addresses.
    #[cfg(feature = "testing")]
    pub(crate) fn checking_loopback(self) -> Self {
        Self { checks_loopback: true, ..self }
    }

    /// The addresses at which the URL's host is insecure; none if it is secure. If there are address ranges, a host name
    /// is looked up to compare its addresses.
    pub(crate) async fn addresses(&self, url: &Url) -> Option<Vec<IpNet>> {
        let host = url.host_str().unwrap_or_default();
        if self.is_own(url) || self.hosts.iter().any(|entry| *entry == host || *entry == host_and_port(url)) {
            // 0.0.0.0/0 and ::/0.
            return Some(vec![Ipv4Net::default().into(), Ipv6Net::default().into()]);
        }
        if self.ranges.is_empty() {
            return None;
        }
        let port = url.port_or_known_default().unwrap_or_default();
        let is_in_range = match address(url) {
            Some(address) => self.in_range(address),
            None => tokio::net::lookup_host((host, port))
                .await
                .is_ok_and(|mut found| found.any(|address| self.in_range(address.ip()))),
        };
        is_in_range.then(|| self.ranges.clone())
    }

    /// Whether the URL points to this machine.
    pub(crate) fn is_own(&self, url: &Url) -> bool {
        let is_loopback = match address(url) {
            Some(address) => address.is_loopback(),
            None => url.host_str().is_some_and(|host| host == "localhost" || host.ends_with(".localhost")),
        };
        is_loopback && !self.checks_loopback
    }

    fn in_range(&self, address: IpAddr) -> bool {
        self.ranges.iter().any(|range| range.contains(&address))
    }
}

fn address(url: &Url) -> Option<IpAddr> {
    url.host_str()?.trim_start_matches('[').trim_end_matches(']').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn holds(entries: &[&str], host: &str) -> bool {
        let entries: Vec<String> = entries.iter().map(|entry| (*entry).to_owned()).collect();
        let url = Url::parse(&format!("https://{host}/v2/")).unwrap();
        Insecure::new(&entries).unwrap().addresses(&url).await.is_some()
    }

    #[tokio::test]
    async fn hosts_match_with_their_port_or_for_every_port() {
        assert!(holds(&["reg.example:5000"], "reg.example:5000").await);
        assert!(holds(&["Reg.Example"], "reg.example:5000").await);
        assert!(!holds(&["reg.example:5000"], "reg.example").await);
        assert!(!holds(&[], "reg.example").await);
    }

    #[tokio::test]
    async fn ranges_hold_addresses() {
        assert!(holds(&["10.0.0.0/8"], "10.1.2.3:5000").await);
        assert!(holds(&["fd00::/8"], "[fd00::1]:5000").await);
        assert!(!holds(&["10.0.0.0/8"], "11.1.2.3").await);
    }

    #[tokio::test]
    async fn this_machine_is_always_one_of_them() {
        for host in ["127.0.0.1:5000", "localhost:5000", "[::1]"] {
            assert!(holds(&[], host).await, "{host}");
        }
    }

    #[test]
    fn what_is_no_host_is_refused_by_name() {
        for entry in ["http://reg", "a/b", "10.0.0.0/99", ""] {
            let error = Insecure::new(&[entry.to_owned()]).unwrap_err().to_string();
            assert!(error.starts_with("invalid insecure-registries"), "{error}");
        }
    }
}
