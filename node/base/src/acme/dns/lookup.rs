//! Asks DNS servers about aliases, zones and TXT records.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures::future::join_all;
use hickory_proto::op::{Message, Query, ResponseCode};
use hickory_proto::rr::{Name, RData, RecordType};
use skep_model::{ChallengeRecord, DnsProvider, DnsProviderKind};
use skep_runtime::Env;

use super::provider::and_parents;

const PORT: u16 = 53;
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
const ALIASES_MAX: usize = 8;
const NAME_SERVERS_MAX: usize = 16;
/// The longest wait for a record unless its provider names one, and the time between two looks.
const WAIT_DEFAULT: Duration = Duration::from_secs(120);
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// One address of a hosted name server stands for many machines, and the authority asks others than the leader does.
const ANYCAST_WAIT: Duration = Duration::from_secs(5);

/// DNS servers that are tried in turn.
pub(in crate::acme) struct Lookup<'a> {
    env: &'a Env,
    servers: Vec<SocketAddr>,
    only_tcp: bool,
}

impl<'a> Lookup<'a> {
    /// The provider's resolver, or those of this host.
    pub(in crate::acme) async fn of(env: &'a Env, provider: &DnsProvider) -> Result<Self, String> {
        let servers = if provider.resolver.is_empty() {
            let listed = env.spawn_blocking("resolvers", || skep_names::Resolver::of_host().servers());
            listed.await.map_err(|error| error.to_string())?
        } else {
            addresses(&provider.resolver).await?
        };
        Ok(Self { env, servers, only_tcp: false })
    }

    pub(super) async fn over_tcp(env: &'a Env, server: &str) -> Result<Self, String> {
        Ok(Self { env, servers: addresses(server).await?, only_tcp: true })
    }

    /// Where the aliases of a name lead. One that a wildcard record makes up is no delegation.
    pub(in crate::acme) async fn follow_aliases(&self, name: &str) -> Result<String, String> {
        let mut last = name.to_owned();
        for _ in 0..ALIASES_MAX {
            let Some(target) = self.alias(&last).await? else { return Ok(last) };
            let sibling = format!("_no-such-name.{}", last.split_once('.').map_or("", |it| it.1));
            if self.alias(&sibling).await?.as_ref() == Some(&target) {
                return Ok(last);
            }
            last = target;
        }
        Err(format!("{name} has more than {ALIASES_MAX} aliases in a row"))
    }

    /// Waits until all name servers that answer have the record. The authority may see it even if the leader does not, so
    /// the end of the wait is no failure.
    pub(in crate::acme) async fn until_visible(&self, provider: &DnsProvider, record: &ChallengeRecord) {
        let waiting = async {
            let mut servers = Vec::new();
            loop {
                if servers.is_empty() {
                    servers = self.name_servers(&record.name).await.unwrap_or_default();
                }
                let answers = join_all(servers.iter().map(|server| server.has(record))).await;
                if answers.contains(&Some(true)) && !answers.contains(&Some(false)) {
                    return;
                }
                self.env.sleep(LOOK_AGAIN).await;
            }
        };
        if self.env.timeout(provider.wait.unwrap_or(WAIT_DEFAULT), waiting).await.is_err() {
            tracing::warn!(
                record = record.name,
                "not all name servers show a TXT record; it is tried anyway"
            );
        } else if provider.kind != DnsProviderKind::Rfc2136 {
            self.env.sleep(ANYCAST_WAIT).await;
        }
    }

    /// The name, or the closest above it, that has a SOA record.
    pub(super) async fn zone_of<'n>(&self, name: &'n str) -> Result<&'n str, String> {
        for zone in and_parents(name) {
            if !self.records(zone, RecordType::SOA).await?.is_empty() {
                return Ok(zone);
            }
        }
        Err(format!("no zone has the name {name}"))
    }

    pub(super) async fn exchange(&self, message: Message) -> Result<Message, String> {
        let (servers, only_tcp) = (self.servers.clone(), self.only_tcp);
        let asking = self.env.spawn_waiting("dns", move || {
            let mut last = Err("there is no DNS server to ask".to_owned());
            for server in servers {
                let reply = skep_names::exchange(server, &message, only_tcp, QUERY_TIMEOUT);
                last = reply.map_err(|error| format!("the DNS server {server} does not answer: {error}"));
                if last.as_ref().is_ok_and(is_final) {
                    break;
                }
            }
            last
        });
        asking.await.map_err(|error| error.to_string())?
    }

    async fn alias(&self, name: &str) -> Result<Option<String>, String> {
        let target = self.records(name, RecordType::CNAME).await?.into_iter().find_map(|data| match data {
            RData::CNAME(target) => Some(text(&target.0)),
            _ => None,
        });
        Ok(target)
    }

    /// The name servers of a name's zone, each with its addresses.
    async fn name_servers(&self, name: &str) -> Result<Vec<Self>, String> {
        let mut all = Vec::new();
        for data in
            self.records(self.zone_of(name).await?, RecordType::NS).await?.iter().take(NAME_SERVERS_MAX)
        {
            let RData::NS(host) = data else { continue };
            let mut servers = Vec::new();
            for kind in [RecordType::A, RecordType::AAAA] {
                let found = self.records(&text(&host.0), kind).await.unwrap_or_default();
                servers.extend(found.iter().filter_map(RData::ip_addr).map(|it| SocketAddr::new(it, PORT)));
            }
            servers.dedup_by_key(|server| server.is_ipv4());
            all.push(Self { env: self.env, servers, only_tcp: false });
        }
        Ok(all)
    }

    /// None if the server does not tell.
    async fn has(&self, record: &ChallengeRecord) -> Option<bool> {
        let is_own =
            |data: &RData| matches!(data, RData::TXT(it) if it.txt_data.concat() == record.value.as_bytes());
        Some(self.records(&record.name, RecordType::TXT).await.ok()?.iter().any(is_own))
    }

    /// The records of this very name, not those that its aliases lead to.
    async fn records(&self, name: &str, kind: RecordType) -> Result<Vec<RData>, String> {
        let (mut query, own) = (Message::query(), full_name(name)?);
        query.metadata.recursion_desired = true;
        query.add_query(Query::query(own.clone(), kind));
        let reply = self.exchange(query).await?;
        if !is_final(&reply) {
            return Err(format!("the DNS server answered \"{}\" for {name}", reply.metadata.response_code));
        }
        Ok(reply
            .answers
            .into_iter()
            .filter(|it| it.name == own && it.record_type() == kind)
            .map(|it| it.data)
            .collect())
    }
}

fn is_final(reply: &Message) -> bool {
    matches!(reply.metadata.response_code, ResponseCode::NoError | ResponseCode::NXDomain)
}

/// Of a host with an optional port.
async fn addresses(server: &str) -> Result<Vec<SocketAddr>, String> {
    let found = match server.parse::<IpAddr>() {
        Ok(address) => return Ok(vec![SocketAddr::new(address, PORT)]),
        Err(_) if server.contains(':') => tokio::net::lookup_host(server.to_owned()).await,
        Err(_) => tokio::net::lookup_host(format!("{server}:{PORT}")).await,
    };
    found.map(Iterator::collect).map_err(|error| format!("cannot look up {server}: {error}"))
}

pub(super) fn full_name(name: &str) -> Result<Name, String> {
    Name::from_ascii(format!("{}.", name.trim_end_matches('.')))
        .map_err(|error| format!("'{name}' is no DNS name: {error}"))
}

fn text(name: &Name) -> String {
    name.to_ascii().trim_end_matches('.').to_ascii_lowercase()
}
