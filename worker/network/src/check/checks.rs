//! Runs the checks that apply to a host.

use std::sync::Arc;

use skep_model::protocol::WEB_PORTS;
use skep_model::{Finding, Protocol};

use super::{dns, firewall, firewall_ports, kernel, ports};
use crate::dns::DnsServers;
use crate::firewall::{DetectedFirewalls, FirewallMode};
use crate::host::HostThread;
use crate::kernel::conntrack_usage;

/// Checks a host that is in no swarm, in the calling thread's network namespace. Takes at most a few seconds.
pub async fn check_host(upstreams: &DnsServers, mode: FirewallMode) -> Vec<Finding> {
    let (mut found, basics) = tokio::join!(dns::check(upstreams), check_basics(mode));
    found.extend(basics);
    found
}

/// The part of [`check_host`] that runs no program.
pub(crate) async fn check_routinely(upstreams: &DnsServers) -> Vec<Finding> {
    let mut found = dns::check(upstreams).await;
    found.extend(conntrack_usage::room().and_then(conntrack_usage::judge));
    found
}

/// The part of [`check_host`] that waits for no other host.
pub async fn check_basics(mode: FirewallMode) -> Vec<Finding> {
    // One after the other: both may load modules, and busybox's modprobe does not wait for a second one.
    let mut found = surveyed(move |survey| firewall::forwarding(survey, mode)).await;
    found.extend(kernel::check().await);
    found.extend(conntrack_usage::room().and_then(conntrack_usage::judge));
    found
}

/// Checks that the host's firewall lets other nodes reach these ports.
pub async fn check_node_ports(ports: Vec<(Protocol, u16)>) -> Vec<Finding> {
    surveyed(move |survey| firewall::input(survey, &ports)).await
}

/// Checks that the host's firewall lets visitors reach the routes.
pub async fn check_web_ports() -> Vec<Finding> {
    surveyed(firewall_ports::of_routes).await
}

/// Checks that the host's firewall lets any client reach this TCP port.
pub async fn check_client_port(port: u16) -> Vec<Finding> {
    surveyed(move |survey| firewall_ports::of_clients(survey, port)).await
}

/// The ports of routes that are closed only because no rule names them. Blocks.
pub fn unlisted_web_ports() -> Vec<u16> {
    let survey = DetectedFirewalls::take();
    WEB_PORTS
        .into_iter()
        .filter(|port| firewall_ports::is_closed_by_default(&survey, (Protocol::Tcp, *port)))
        .collect()
}

/// Those of these ports of services and routes that a rule closes to some clients, or to all. Blocks.
pub fn restricted_ports(mut ports: Vec<(Protocol, u16)>) -> Vec<(Protocol, u16)> {
    let survey = DetectedFirewalls::take();
    ports.retain(|port| firewall_ports::is_restricted(&survey, *port));
    ports
}

/// Finds published ports that are closed, or open although the host's firewall does not list them.
pub async fn check_published_ports(mut ports: Vec<(Protocol, u16)>, mode: FirewallMode) -> Vec<Finding> {
    if ports.is_empty() {
        return Vec::new();
    }
    ports.sort_unstable();
    ports.dedup();
    surveyed(move |survey| firewall_ports::published(survey, &ports, mode)).await
}

/// Additional checks for a member of a swarm.
pub(crate) async fn check_member(host: &Arc<HostThread>, mode: FirewallMode) -> Vec<Finding> {
    let known = host.call(|host| Ok((host.check_services(), host.published(), host.public_ports()))).await;
    let (mut found, published, public) = known.unwrap_or_default();
    let (answers, firewall) = tokio::join!(ports::check(published), check_published_ports(public, mode));
    found.extend(answers.into_iter().chain(firewall));
    found
}

/// Checks for a host that receives no packets from another node at this port of the tunnel.
pub(crate) async fn check_unheard(port: u16) -> Vec<Finding> {
    surveyed(move |survey| firewall::tunnel(survey, port)).await
}

/// Judges the host's firewalls in a thread of its own, because their programs may take a while.
async fn surveyed(judge: impl FnOnce(&DetectedFirewalls) -> Vec<Finding> + Send + 'static) -> Vec<Finding> {
    tokio::task::spawn_blocking(move || judge(&DetectedFirewalls::take())).await.unwrap_or_default()
}
