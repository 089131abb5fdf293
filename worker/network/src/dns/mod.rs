//! DNS for containers: each container has a listener on 127.0.0.11 in its namespace, and all share one
//! directory of names.

mod answer;
mod directory;
mod fallback;
mod forward;
#[doc(hidden)]
pub mod fuzzing;
mod listener;
mod resolv_conf;
mod server;
mod zones;

pub(crate) use directory::{Directory, DnsClient, NamedAttachment};
pub(crate) use fallback::Fallback;
pub use fallback::{DNS_ARGUMENT, run_dns};
pub(crate) use forward::Upstreams;
pub(crate) use listener::open_listener;
pub use resolv_conf::DnsServers;
pub(crate) use server::{ContainerDns, RunningServer, held_name, serve};

use std::net::Ipv4Addr;
use std::time::Duration;

/// Address of the containers' DNS server, the same as in Docker.
pub(crate) const RESOLVER: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 11);
/// Time to live of our answers in seconds; short, because tasks come and go.
pub(crate) const TTL_SECONDS: u32 = 1;
/// Timeout for one upstream server, as in Docker; resolvers in containers give up after five seconds.
pub(crate) const UPSTREAM_TIMEOUT: Duration = Duration::from_secs(4);
/// If an upstream server has not answered after this time, the next one is asked too.
pub(crate) const NEXT_UPSTREAM_AFTER: Duration = Duration::from_millis(1500);
/// Timeout for an idle TCP connection.
pub(crate) const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long queries wait for the first table after a daemon's start; clients ask again after five seconds.
pub(crate) const FIRST_TABLE_TIMEOUT: Duration = Duration::from_secs(4);
/// Most forwarded queries, and most TCP connections, that a container may have open at a time.
pub(crate) const IN_FLIGHT: usize = 100;
