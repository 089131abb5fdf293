//! The network around the virtual machines.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU8, Ordering};

use anyhow::{Context, Result, ensure};
use skep_harness::{Bucket, Connection, Host, POSTGRES, PYTHON, Packaged, REDIS, Registry, Resolver, Switch};

/// A number on the switch that no machine gets.
const PULLER: u8 = 200;

/// A switch with no way out. On it are a DNS server and a registry, which also stands in for Docker Hub.
#[derive(Debug)]
pub struct Lab {
    machines: AtomicU8,
    // Dropped in this order: the others need the switch.
    puller: OnceLock<Host>,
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
        Self { machines: AtomicU8::new(0), puller: OnceLock::new(), _resolver, registry, host, switch }
    }

    /// The data directory of a daemon that has pulled the images of the voting example, and has done nothing
    /// else. Under emulation, a debug build would need minutes for these pulls.
    pub(crate) fn data_with_voting_images(&self) -> PathBuf {
        let puller = self.puller.get_or_init(|| {
            let mut puller = Host::on(&self.switch, PULLER);
            puller.flag(&format!("--registry-mirror=http://{}", self.mirror()));
            puller.start();
            for image in [REDIS, PYTHON, POSTGRES] {
                self.host.publish(&image, image.name);
                puller.skep(&["pull", image.name]).ok();
            }
            puller.stop_daemon();
            puller
        });
        puller.path("data")
    }

    /// Puts an image where the machines look for Docker Hub.
    pub(crate) fn publish(&self, image: &Packaged, name: &str) {
        self.host.publish(image, name);
    }

    pub(crate) fn start_bucket(&self) -> Bucket {
        Bucket::start(&self.switch)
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
