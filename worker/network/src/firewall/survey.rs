//! Finds the other firewalls of this host.

use super::iptables::{Backend, Filter};
use super::{Firewalld, firewalld, iptables};
use crate::Result;
use crate::kernel::netlink::NetlinkSocket;
use crate::kernel::nft::{BaseChain, base_chains, table_names};

/// The firewalls in the calling thread's network namespace, as they are now.
#[derive(Debug)]
pub(crate) struct DetectedFirewalls {
    /// The filter tables of iptables that exist, or why they cannot be read.
    pub(crate) filters: Vec<(Backend, Result<Filter>)>,
    /// firewalld, if it runs with nftables. If it runs with iptables, its rules are among `filters`.
    pub(crate) firewalld: Option<Firewalld>,
    /// The base chains of all nft tables.
    pub(crate) chains: Vec<BaseChain>,
}

impl DetectedFirewalls {
    /// Takes two requests to the kernel, and one run of `iptables-save` for each filter table.
    pub(crate) fn take() -> Self {
        let listed = NetlinkSocket::netfilter()
            .and_then(|mut socket| Ok((table_names(&mut socket)?, base_chains(&mut socket)?)));
        let (tables, chains) = listed.unwrap_or_else(|error| {
            tracing::debug!(%error, "the nft chains of other programs cannot be listed");
            Default::default()
        });
        let filters = Backend::in_use(&chains).map(|backend| (backend, backend.read())).collect();
        // While firewalld starts or reloads, its table is empty or missing.
        let firewalld = tables.iter().any(|name| name.starts_with(firewalld::TABLE)).then_some(Firewalld);
        Self { filters, firewalld, chains }
    }

    /// The chains that are not in a table of iptables that could be read, and not firewalld's.
    pub(crate) fn unknown_chains(&self) -> impl Iterator<Item = &BaseChain> {
        self.chains.iter().filter(|chain| {
            let is_read = self.filters.iter().any(|(backend, filter)| backend.has(chain) && filter.is_ok());
            !is_read && !chain.table.starts_with(firewalld::TABLE)
        })
    }
}

/// Whether an nft table belongs to a firewall that we add rules to.
pub(crate) fn is_known_table(name: &str) -> bool {
    name == iptables::TABLE || name.starts_with(firewalld::TABLE)
}
