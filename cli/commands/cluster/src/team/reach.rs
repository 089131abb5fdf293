//! Chooses the addresses for a token or an invitation, and finds what may keep its holder from them.

use std::net::SocketAddrV4;
use std::time::Duration;

use futures::future::join_all;
use skep_client::contexts::{ChosenBy, Contexts};
use skep_client::{Client, SWARM_SCHEME, Shell, with_port};
use skep_model::Subnet;
use skep_rest::{Finding, Info, SwarmInfo};
use tokio::net::TcpStream;
use tokio::time::timeout;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// A token has room for no more.
const ADDRESSES_MAX: usize = 16;

#[derive(Debug)]
pub(super) struct Reach {
    /// If empty, the manager takes the advertised ones.
    pub(super) addresses: Vec<String>,
    /// For users, each with its remedy.
    pub(super) obstacles: Vec<String>,
}

impl Reach {
    /// `chosen` are the addresses that the user has named.
    pub(super) async fn check(client: &Client, chosen: Vec<String>) -> Self {
        // If this fails, so does the call that makes the token, and says why.
        let Ok(Info { swarm, .. }) = client.get("/info").await else {
            return Self { addresses: chosen, obstacles: Vec::new() };
        };
        let is_chosen = !chosen.is_empty();
        let addresses = if is_chosen { chosen } else { default_addresses(client, &swarm).await };
        let (silent, firewall) =
            tokio::join!(silent_addresses(&addresses), firewall_of_manager(client, &swarm));
        let mut obstacles = Vec::new();
        if !is_chosen && !addresses.is_empty() && addresses.iter().all(|address| is_private(address)) {
            obstacles.push(format!(
                "it works only from the managers' private network ({}). For use elsewhere, make it with --address HOST.",
                addresses.join(", ")
            ));
        }
        if let Some(Finding { place, failed, fix, .. }) = firewall {
            let by_hand = format!("\"{fix}\" on each manager");
            let over_ssh = client.host().starts_with("ssh://");
            let command = if over_ssh { "\"skep node add --allow-clients CLIENTS\"" } else { &by_hand };
            obstacles.push(format!("on {place}, {failed}. If its holder is not let in yet, run {command}, with their address or subnet for CLIENTS."));
        } else if !silent.is_empty() && silent.len() == addresses.len() {
            obstacles.push(format!(
                "this computer cannot connect to {}. Open that TCP port to the holder, also in your provider's firewall, or name other \
                 addresses with --address.",
                silent.join(", ")
            ));
        }
        Self { addresses, obstacles }
    }
}

/// The advertised addresses. Before a private one comes that by which this computer knows the manager, since it may be public.
async fn default_addresses(client: &Client, swarm: &SwarmInfo) -> Vec<String> {
    let managers = swarm.remote_managers.as_deref().unwrap_or_default();
    let mut destinations = match (client.chosen_by(), Contexts::read()) {
        (ChosenBy::Context(name), Ok(contexts)) => {
            contexts.get(name).map(|it| it.nodes.clone()).unwrap_or_default()
        }
        _ => Default::default(),
    };
    destinations.insert(swarm.node_id.clone(), client.host_in_use().to_owned());
    let mut candidates = Vec::new();
    for manager in managers.iter().filter(|manager| is_private(&manager.addr)) {
        if let Some(own) = client.host().strip_prefix(SWARM_SCHEME) {
            candidates.extend(own.split(',').filter(|address| !is_private(address)).map(with_port));
        } else if let Some(Ok(shell)) = destinations.get(&manager.node_id).map(|place| Shell::parse(place))
            && let Some(name) = shell.host_name().await.filter(|name| !name.contains(':'))
            && let Some((_, port)) = manager.addr.rsplit_once(':')
        {
            // The holder's computer may not know the name.
            let resolved = tokio::net::lookup_host(format!("{name}:{port}")).await.into_iter().flatten();
            candidates.extend(
                resolved.filter(|it| it.is_ipv4() && !it.ip().is_loopback()).take(1).map(|it| it.to_string()),
            );
        }
    }
    let mut addresses = Vec::new();
    for address in candidates.into_iter().chain(managers.iter().map(|manager| manager.addr.clone())) {
        if !addresses.contains(&address) && addresses.len() < ADDRESSES_MAX {
            addresses.push(address);
        }
    }
    addresses
}

fn is_private(address: &str) -> bool {
    address.parse::<SocketAddrV4>().is_ok_and(|address| !Subnet::single(*address.ip()).is_public())
}

/// Those that this computer cannot connect to.
async fn silent_addresses(addresses: &[String]) -> Vec<String> {
    let tried = addresses.iter().map(async |address| {
        match timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
            Ok(Ok(_)) => None,
            _ => Some(address.clone()),
        }
    });
    join_all(tried).await.into_iter().flatten().collect()
}

/// What the manager in use says, if its firewall does not let everybody in.
async fn firewall_of_manager(client: &Client, swarm: &SwarmInfo) -> Option<Finding> {
    if client.is_confined().await {
        return None;
    }
    let own = swarm.remote_managers.iter().flatten().find(|manager| manager.node_id == swarm.node_id)?;
    let (_, port) = own.addr.rsplit_once(':')?;
    let found: Vec<Finding> = client.get(&format!("/doctor/host?clients={port}")).await.ok()?;
    found.into_iter().next()
}
