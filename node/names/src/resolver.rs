//! Finds the addresses of a name: in the name itself, in the hosts file, then in the DNS.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;

use hickory_proto::rr::Name;

use crate::query::{Answer, ask};
use crate::settings::Settings;
use crate::{LookupError, address, hosts_file};

/// Looks up host names. It reads its files for each lookup and keeps no answers, so changes apply at once. A missing
/// file counts as an empty one.
#[derive(Debug)]
pub struct Resolver {
    hosts: PathBuf,
    settings: PathBuf,
    /// The port of all DNS servers.
    port: u16,
}

impl Resolver {
    /// The resolver that this host's files describe.
    #[must_use]
    pub fn of_host() -> Self {
        Self { hosts: "/etc/hosts".into(), settings: "/etc/resolv.conf".into(), port: 53 }
    }

    /// The addresses of `name`, at least one, each with port 0. Those to which this host has a route come first,
    /// and IPv4 before IPv6. Blocks while DNS servers are asked.
    ///
    /// # Errors
    /// If the name has no address, or no server tells.
    pub fn addresses(&self, name: &str) -> Result<Vec<SocketAddr>, LookupError> {
        let mut found = self.local(name);
        if found.is_empty() {
            found = self.in_dns(name)?;
        }
        if found.len() > 1 {
            found.sort_by_cached_key(|found| (address::socket_to(*found).is_err(), found.is_ipv6()));
            found.dedup();
        }
        Ok(found)
    }

    /// The DNS servers in the order in which they are tried.
    #[must_use]
    pub fn servers(&self) -> Vec<SocketAddr> {
        Settings::parse(&fs::read(&self.settings).unwrap_or_default()).tries(self.port)
    }

    fn local(&self, name: &str) -> Vec<SocketAddr> {
        if let Some(address) = address::parse(name, 0) {
            return vec![address];
        }
        let name = name.trim_end_matches('.');
        let hosts = fs::read(&self.hosts).unwrap_or_default();
        let listed = hosts_file::addresses(&String::from_utf8_lossy(&hosts), name);
        // RFC 6761, section 6.3: these names are this host, and no server is asked for them.
        let is_own = name.rsplit('.').next().is_some_and(|last| last.eq_ignore_ascii_case("localhost"));
        if listed.is_empty() && is_own {
            return vec![(Ipv4Addr::LOCALHOST, 0).into(), (Ipv6Addr::LOCALHOST, 0).into()];
        }
        listed
    }

    fn in_dns(&self, name: &str) -> Result<Vec<SocketAddr>, LookupError> {
        let mut error = LookupError::Unknown;
        if name.is_empty() {
            return Err(error);
        }
        let settings = Settings::parse(&fs::read(&self.settings).unwrap_or_default());
        for candidate in settings.candidates(name, &rustix::system::uname().nodename().to_string_lossy()) {
            match self.ask_in_turn(&candidate, &settings) {
                Answer::Final(found) if found.is_empty() => {}
                Answer::Final(found) => {
                    return Ok(found.into_iter().map(|ip: IpAddr| (ip, 0).into()).collect());
                }
                Answer::Refused => error = LookupError::NoAnswer,
                Answer::Silent => return Err(LookupError::NoAnswer),
            }
        }
        Err(error)
    }

    fn ask_in_turn(&self, name: &Name, settings: &Settings) -> Answer {
        let mut best = Answer::Silent;
        for server in settings.tries(self.port) {
            match ask(server, name, settings) {
                Answer::Silent => {}
                Answer::Refused => best = Answer::Refused,
                answer @ Answer::Final(_) => return answer,
            }
        }
        best
    }
}

#[cfg(test)]
#[path = "resolver_test.rs"]
mod tests;
