//! Connects containers to the host's network.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use skep_model::{Protocol, PublishedPort};
use skep_network::{
    DescriptorStore, DnsServers, FirewallMode, Network, NetworkError, Options, Sandbox, WireGuardOptions,
};
use skep_runtime::Env;

use super::relay::Relay;
use crate::error::EngineError;

/// MTU of the containers' links: the usual 1500 bytes of a host's link, less 50 for the tunnel.
pub(crate) const MTU_BYTES: u32 = 1450;

/// The links of this host's containers.
#[derive(Debug)]
pub(crate) struct Links {
    env: Env,
    /// The host's links, routes and rules.
    pub(crate) host: Network,
    /// By container.
    relays: Mutex<BTreeMap<String, Vec<Relay>>>,
}

impl Links {
    pub(crate) async fn open(
        env: &Env,
        directory: PathBuf,
        descriptors: Arc<dyn DescriptorStore>,
        firewall: FirewallMode,
    ) -> Result<Self, EngineError> {
        let options = Options {
            directory,
            dns_upstreams: DnsServers::OfHost,
            mtu: MTU_BYTES,
            descriptors,
            firewall,
            wireguard: WireGuardOptions::default(),
        };
        Ok(Self { env: env.clone(), host: Network::open(options).await?, relays: Mutex::default() })
    }

    /// Connects a new container.
    pub(crate) async fn attach(&self, mut sandbox: Sandbox) -> Result<(), EngineError> {
        self.relay(&mut sandbox).await?;
        match self.host.attach(sandbox).await {
            Err(NetworkError::Port(taken)) => Err(taken.into()),
            other => Ok(other.map(drop)?),
        }
    }

    /// Takes over a container that a previous daemon connected. A port that was taken meanwhile is only logged.
    pub(crate) async fn readopt(&self, mut sandbox: Sandbox) -> Result<(), EngineError> {
        if let Err(error) = self.relay(&mut sandbox).await {
            tracing::warn!(container = sandbox.container, %error, "a port of a running container is not published");
        }
        Ok(self.host.readopt(sandbox).await.map(drop)?)
    }

    /// Gives a running container other addresses or names.
    pub(crate) async fn change(&self, mut sandbox: Sandbox) -> Result<(), EngineError> {
        let (container, wanted) = (sandbox.container.clone(), relayed(&mut sandbox));
        // A port may pass from a relay to the kernel's rules, or the other way.
        self.close_others(&container, &wanted).await;
        self.host.change(sandbox).await?;
        self.open_missing(&container, wanted).await
    }

    /// Disconnects a container. It is not an error if it is not connected.
    pub(crate) async fn detach(&self, container: &str) -> Result<(), EngineError> {
        self.close_others(container, &[]).await;
        Ok(self.host.detach(container).await?)
    }

    async fn relay(&self, sandbox: &mut Sandbox) -> Result<(), EngineError> {
        let wanted = relayed(sandbox);
        self.open_missing(&sandbox.container, wanted).await
    }

    async fn open_missing(
        &self,
        container: &str,
        wanted: Vec<(SocketAddr, SocketAddr)>,
    ) -> Result<(), EngineError> {
        for ends in wanted {
            if !self.relays().get(container).is_some_and(|open| open.iter().any(|relay| relay.ends == ends)) {
                let relay = Relay::open(&self.env, ends).await?;
                self.relays().entry(container.to_owned()).or_default().push(relay);
            }
        }
        Ok(())
    }

    async fn close_others(&self, container: &str, wanted: &[(SocketAddr, SocketAddr)]) {
        let open = self.relays().remove(container).unwrap_or_default();
        let (kept, others): (Vec<_>, Vec<_>) =
            open.into_iter().partition(|relay| wanted.contains(&relay.ends));
        if !kept.is_empty() {
            self.relays().insert(container.to_owned(), kept);
        }
        futures::future::join_all(others.into_iter().map(Relay::close)).await;
    }

    fn relays(&self) -> MutexGuard<'_, BTreeMap<String, Vec<Relay>>> {
        self.relays.lock()
    }
}

/// Takes the ports that need a relay out of an attachment, and returns the host's and the container's end of each.
fn relayed(sandbox: &mut Sandbox) -> Vec<(SocketAddr, SocketAddr)> {
    let has_ipv6 = sandbox.addresses.iter().any(|entry| entry.subnet6.is_some());
    let own = sandbox.addresses.iter().find(|entry| !entry.internal).map(|entry| entry.address);
    let Some(own) = own.filter(|_| !has_ipv6 && sandbox.task.is_none()) else { return Vec::new() };
    let ends = |port: &PublishedPort| {
        let address = port.address.filter(|address| address.is_ipv6() && port.protocol == Protocol::Tcp)?;
        Some((SocketAddr::new(address, port.published), SocketAddr::from((own, port.target))))
    };
    let all = sandbox.published.iter().filter_map(ends).collect();
    sandbox.published.retain(|port| ends(port).is_none());
    all
}
