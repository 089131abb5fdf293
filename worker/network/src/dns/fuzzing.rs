//! The way into the DNS server for `tests/fuzz`.

use skep_model::{EndpointTable, NetworkId};

use super::answer::{Decision, decide};
use super::{Directory, DnsClient};

/// A container's DNS server, without its sockets.
#[derive(Debug)]
pub struct Resolver {
    asker: DnsClient,
    directory: Directory,
}

impl Resolver {
    /// The server of a container on these networks. It knows the names in the table.
    pub fn new(networks: Vec<NetworkId>, table: &EndpointTable) -> Self {
        let directory = Directory::new(true);
        directory.follow(table, &EndpointTable::default());
        Self { asker: DnsClient { networks, egress: true, ipv6: true, ..DnsClient::default() }, directory }
    }

    /// The answer to a query that came by UDP or TCP; none if it gets none. A query for the upstream servers gets the
    /// answer that the container sees when none of them replies.
    pub fn answer(&self, query: &[u8], tcp: bool) -> Option<Vec<u8>> {
        match decide(query, tcp, &self.asker, &self.directory) {
            Decision::Reply(answer) | Decision::Forward { failure: answer } => Some(answer),
            Decision::Ignore => None,
        }
    }
}
