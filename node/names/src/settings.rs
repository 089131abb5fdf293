//! Reads `/etc/resolv.conf`. Defaults and limits are those of resolv.conf(5).

use std::net::SocketAddr;
use std::time::Duration;

use hickory_proto::rr::{Name, RecordType};
use resolv_conf::Config;

use crate::address;

const SERVERS_MAX: usize = 3;
const TIMEOUT_MAX_SECONDS: u32 = 30;
const ATTEMPTS_MAX: u32 = 5;

/// How the DNS is to be asked.
#[derive(Debug)]
pub(crate) struct Settings(Config);

impl Settings {
    /// Skips lines that cannot be read. An empty text gives the defaults.
    pub(crate) fn parse(text: &[u8]) -> Self {
        Self(Config::parse_with_errors(text).0)
    }

    /// The servers in the order in which they are tried, once for each attempt. The default is this host.
    pub(crate) fn tries(&self, port: u16) -> Vec<SocketAddr> {
        let listed = self.0.get_nameservers_or_local();
        let servers = listed.iter().filter_map(|server| address::parse(&server.to_string(), port));
        let servers: Vec<SocketAddr> = servers.take(SERVERS_MAX).collect();
        (0..self.0.attempts.clamp(1, ATTEMPTS_MAX)).flat_map(|_| servers.clone()).collect()
    }

    /// How long one server may take.
    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.0.timeout.clamp(1, TIMEOUT_MAX_SECONDS).into())
    }

    /// Whether UDP is not to be used.
    pub(crate) fn only_tcp(&self) -> bool {
        self.0.use_vc
    }

    /// The records to ask for.
    pub(crate) fn record_types(&self) -> &'static [RecordType] {
        if self.0.no_aaaa { &[RecordType::A] } else { &[RecordType::A, RecordType::AAAA] }
    }

    /// The full names that `name` may stand for, in the order in which they are tried. Without search domains,
    /// the domain of this host's name is one.
    pub(crate) fn candidates(&self, name: &str, own_name: &str) -> Vec<Name> {
        let mut domains: Vec<&str> = self.0.get_last_search_or_domain().map(String::as_str).collect();
        if domains.is_empty() {
            domains.extend(own_name.split_once('.').map(|(_, domain)| domain));
        }
        domains.retain(|domain| *domain != "." && !name.ends_with('.'));
        let mut names: Vec<String> = domains.iter().map(|domain| format!("{name}.{domain}")).collect();
        let has_enough_dots = name.matches('.').count() >= self.0.ndots as usize;
        names.insert(if has_enough_dots { 0 } else { names.len() }, name.to_owned());
        let absolute = |name: &String| format!("{}.", name.strip_suffix('.').unwrap_or(name));
        names.iter().filter_map(|name| Name::from_ascii(absolute(name)).ok()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidates(text: &str, name: &str) -> Vec<String> {
        Settings::parse(text.as_bytes()).candidates(name, "me.lan").iter().map(Name::to_ascii).collect()
    }

    #[test]
    fn search_domains_come_first_for_names_with_few_dots() {
        assert_eq!(candidates("search a.test b.test.", "db"), ["db.a.test.", "db.b.test.", "db."]);
        assert_eq!(candidates("search a.test", "db.x"), ["db.x.", "db.x.a.test."]);
        assert_eq!(candidates("search a.test\noptions ndots:2", "db.x"), ["db.x.a.test.", "db.x."]);
        assert_eq!(candidates("search a.test", "db."), ["db."]);
        assert_eq!(candidates("search .", "my_db"), ["my_db."]);
        assert_eq!(candidates("", "db"), ["db.lan.", "db."]);
    }

    #[test]
    fn without_a_usable_line_this_host_is_the_server() {
        for text in [&b""[..], b"nameserver nonsense\n\xff\xfe\noptions timeout:0"] {
            let settings = Settings::parse(text);
            assert_eq!(settings.tries(53)[0].to_string(), "127.0.0.1:53");
            assert!(!settings.timeout().is_zero());
        }
    }

    #[test]
    fn each_attempt_tries_all_servers() {
        let settings = Settings::parse(b"nameserver 192.0.2.1\nnameserver fe80::1%2\noptions attempts:2");
        let tries: Vec<String> = settings.tries(53).iter().map(ToString::to_string).collect();
        assert_eq!(tries, ["192.0.2.1:53", "[fe80::1%2]:53", "192.0.2.1:53", "[fe80::1%2]:53"]);
    }
}
