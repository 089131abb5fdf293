//! The network around the virtual machines.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Once;
use std::sync::atomic::{AtomicU8, Ordering};

use anyhow::{Context, Result, ensure};
use skep_harness::{Connection, Host, POSTGRES, PYTHON, REDIS, Registry, Resolver, Switch};

/// A switch with no way out. On it are a DNS server and a registry, which also stands in for Docker Hub.
#[derive(Debug)]
pub struct Lab {
    machines: AtomicU8,
    voting_images: Once,
    // Dropped in this order: the others need the switch.
    _resolver: Resolver,
    registry: Registry,
    host: Host,
    switch: Switch,
}

impl Lab {
    /// The registry by its name, which only the DNS server knows.
    pub(crate) const REGISTRY: &'static str = "registry.test:5000";

    /// Starts the servers. The registry has the images `library/busybox` and `by-name`.
    ///
    /// # Panics
    /// If one of them does not start.
    pub fn start() -> Self {
        let switch = Switch::new();
        let mut host = Host::on(&switch, 0);
        host.start();
        let registry = Registry::on(&host);
        for image in ["127.0.0.1:5000/library/busybox", "127.0.0.1:5000/by-name"] {
            host.import_busybox(image);
            host.skep(&["push", image]).ok();
        }
        let _resolver = Resolver::with_name(&switch, "registry.test", host.namespaces().address());
        Self { machines: AtomicU8::new(0), voting_images: Once::new(), _resolver, registry, host, switch }
    }

    /// Puts the images of the voting example into the registry.
    pub(crate) fn publish_voting_images(&self) {
        self.voting_images.call_once(|| {
            [REDIS, PYTHON, POSTGRES].iter().for_each(|image| self.host.publish(image, image.name));
        });
    }

    /// The registry as `address:port`.
    pub(crate) fn mirror(&self) -> &str {
        self.registry.address()
    }

    /// The tap device and the address for one more machine.
    pub(crate) fn add_tap(&self) -> (String, Ipv4Addr) {
        self.switch.add_tap(self.machines.fetch_add(1, Ordering::Relaxed) + 1)
    }

    /// The file of the network namespace in which machines and clients run.
    pub(crate) fn namespace(&self) -> PathBuf {
        self.switch.namespace()
    }

    /// Sends a request as a client outside the swarm. Returns the body of a successful response.
    pub(crate) fn request(&self, target: SocketAddr, method: &str, path: &str) -> Result<String> {
        let answer = Connection::open(&self.namespace(), target)
            .and_then(|mut connection| connection.request(method, path))
            .with_context(|| format!("{method} http://{target}{path}"))?;
        ensure!(answer.status == 200, "{method} http://{target}{path}: {answer:?}");
        Ok(answer.body)
    }
}
