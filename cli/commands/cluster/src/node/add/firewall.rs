//! Adds rules to a host's ufw or firewalld.

use skep_client::Failure;

use super::network::Network;
use super::plan::HostPlan;
use crate::hosts::{Host, scripts};

pub(super) async fn open_to_nodes(network: &Network, own: &HostPlan, host: &Host) -> Result<(), Failure> {
    let peers = words(network.peers.iter().filter(|peer| **peer != own.address));
    if !host.facts.has("firewall") || peers.is_empty() {
        return Ok(());
    }
    host.say(&format!("opening {} to the other nodes", host.facts.get("firewall")))?;
    let link =
        host.facts.addresses().find(|(_, address)| *address == own.address).map_or("", |(link, _)| link);
    add_rules(
        host,
        &[("link", link), ("peers", &peers), ("tcp", &words(&network.tcp)), ("udp", &words(network.udp))],
    )
    .await
}

/// Opens `web_ports` to all, and `manager_port` to the plan's clients.
pub(super) async fn open_to_outside(
    own: &HostPlan,
    host: &Host,
    web_ports: &[u16],
    manager_port: u16,
) -> Result<(), Failure> {
    let (web, clients) = (words(web_ports), words(&own.clients));
    if web.is_empty() && clients.is_empty() {
        return Ok(());
    }
    web_ports.iter().try_for_each(|port| host.say(&format!("opening port {port} to all")))?;
    own.clients
        .iter()
        .try_for_each(|client| host.say(&format!("opening port {manager_port} to {client}")))?;
    add_rules(host, &[("web", &web), ("clients", &clients), ("port", &manager_port.to_string())]).await
}

async fn add_rules(host: &Host, rules: &[(&str, &str)]) -> Result<(), Failure> {
    let of_host = ["firewall", "uplink"].map(|name| (name, host.facts.get(name)));
    let defaults = ["link", "peers", "web", "clients"].map(|name| (name, ""));
    host.run(scripts::FIREWALL, &[&of_host[..], &defaults, rules].concat()).await.map(drop)
}

fn words(all: impl IntoIterator<Item = impl ToString>) -> String {
    all.into_iter().map(|word| word.to_string()).collect::<Vec<_>>().join(" ")
}
