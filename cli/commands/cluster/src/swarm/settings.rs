//! The settings of a swarm: flags that `skep swarm init` and `skep swarm update` share.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use skep_client::Failure;
use skep_rest::{DnsProviderSettings, ExternalAccountSettings, HttpSettings, SwarmSpec};
use skep_terminal::flag_values::some_time;

use super::acme_flags::{self, WithSecret};
use super::ca::refuse_external;

/// Settings of the whole swarm.
#[derive(Debug, Args)]
pub(super) struct Settings {
    /// Number of ended tasks to keep for each slot.
    #[arg(long, value_name = "COUNT")]
    task_history_limit: Option<u64>,
    /// Percentage of each service's tasks to move to a new or returned node, one task at a time (0 = move
    /// none).
    #[arg(long, value_name = "PERCENT", value_parser = clap::value_parser!(u64).range(0..=100))]
    rebalance: Option<u64>,
    /// Time between heartbeats of a node (2s in a new swarm).
    #[arg(long, value_name = "DURATION", value_parser = some_time)]
    dispatcher_heartbeat: Option<Duration>,
    /// Validity of node certificates (2160h in a new swarm).
    #[arg(long, value_name = "DURATION", value_parser = some_time)]
    cert_expiry: Option<Duration>,
    /// Number of log entries after which a manager takes a snapshot (10000 in a new swarm, which grows with a very
    /// large state).
    #[arg(long, value_name = "COUNT")]
    snapshot_interval: Option<u64>,
    /// URL of the ACME server that certifies the names of routes (Let's Encrypt in a new swarm).
    #[arg(long, value_name = "URL")]
    acme_directory: Option<String>,
    /// Contact address for the swarm's ACME account.
    #[arg(long, value_name = "ADDRESS")]
    acme_email: Option<String>,
    /// File with root certificates (PEM) to trust for the ACME server and DNS providers.
    #[arg(long, value_name = "FILE")]
    acme_ca: Option<PathBuf>,
    /// Validate the names of a domain by DNS-01, as wildcards and private names need:
    /// provider=rfc2136|cloudflare|hook,domain=NAME,secret-file=FILE, with server=HOST,key=NAME for rfc2136 and url=URL for a
    /// hook. Can be repeated, and replaces the earlier list; "" empties it.
    #[arg(long, value_name = "FIELDS", value_parser = acme_flags::dns)]
    acme_dns: Option<Vec<WithSecret<DnsProviderSettings>>>,
    /// External account binding, for ACME servers that need it: key=ID,secret-file=FILE; "" removes it.
    #[arg(long, value_name = "FIELDS", value_parser = acme_flags::eab)]
    acme_eab: Option<WithSecret<ExternalAccountSettings>>,
    /// Address or range of a load balancer whose X-Forwarded-* headers are trusted. Can be repeated, and replaces the
    /// earlier list; "" empties it.
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    trusted_proxy: Option<Vec<String>>,
    /// Address or range of a TCP load balancer that names its clients with the PROXY protocol. Can be repeated, and
    /// replaces the earlier list; "" empties it.
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    proxy_protocol_from: Option<Vec<String>>,
    /// Only 0 is supported: managers keep one snapshot. Use "skep swarm backup" to save copies.
    #[arg(long, value_name = "COUNT")]
    max_snapshots: Option<u64>,
    /// Not supported: Skep signs node certificates itself.
    #[arg(long, value_name = "SPEC")]
    external_ca: Vec<String>,
}

impl Settings {
    /// The ids of these flags in clap.
    pub(super) const FLAGS: [&str; 14] = [
        "acme_directory",
        "acme_email",
        "acme_ca",
        "acme_dns",
        "acme_eab",
        "trusted_proxy",
        "proxy_protocol_from",
        "task_history_limit",
        "rebalance",
        "dispatcher_heartbeat",
        "cert_expiry",
        "snapshot_interval",
        "max_snapshots",
        "external_ca",
    ];

    /// Puts the given settings into a spec. Settings that are not given stay as they are.
    pub(super) fn apply(self, spec: &mut SwarmSpec) -> Result<(), Failure> {
        refuse_external(&self.external_ca)?;
        let nanos = |value: Option<Duration>| value.and_then(|value| u64::try_from(value.as_nanos()).ok());
        let set = |setting: &mut Option<u64>, given: Option<u64>| *setting = given.or(*setting);
        set(&mut spec.orchestration.task_history_retention_limit, self.task_history_limit);
        set(&mut spec.orchestration.rebalance_percent, self.rebalance);
        set(&mut spec.dispatcher.heartbeat_period, nanos(self.dispatcher_heartbeat));
        set(&mut spec.ca_config.node_cert_expiry, nanos(self.cert_expiry));
        set(&mut spec.raft.snapshot_interval, self.snapshot_interval);
        set(&mut spec.raft.keep_old_snapshots, self.max_snapshots);
        let read = |path: PathBuf| {
            std::fs::read_to_string(&path)
                .map_err(|error| Failure::operation(format!("cannot read {}", path.display()), error))
        };
        let ranges = |all: Vec<String>| all.into_iter().filter(|range| !range.is_empty()).collect();
        let (trusted_proxies, proxy_protocol_from) =
            (self.trusted_proxy.map(ranges), self.proxy_protocol_from.map(ranges));
        let (acme_directory, acme_email, acme_roots) =
            (self.acme_directory, self.acme_email, self.acme_ca.map(read).transpose()?);
        let providers = |all: Vec<WithSecret<DnsProviderSettings>>| {
            let read = all.into_iter().map(|provider| provider.read(|it| &mut it.secret));
            read.filter(|it| !it.as_ref().is_ok_and(|it| it.provider.is_empty())).collect()
        };
        let acme_dns = self.acme_dns.map(providers).transpose()?;
        let acme_eab = self.acme_eab.map(|binding| binding.read(|it| &mut it.secret)).transpose()?;
        let http = HttpSettings {
            acme_directory,
            acme_email,
            acme_roots,
            acme_dns,
            acme_eab,
            trusted_proxies,
            proxy_protocol_from,
        };
        spec.http = Some(http).filter(|http| *http != HttpSettings::default());
        Ok(())
    }
}
