//! Network namespaces for hosts and clients.

use std::fs::File;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};

use nix::sched::{CloneFlags, setns};

use crate::switch::Switch;

static NEXT: AtomicU32 = AtomicU32::new(0);

/// The network namespaces of a host and of a client. They are connected by a veth pair, or through a
/// [`Switch`] with several hosts. They are removed when this is dropped.
#[derive(Debug)]
pub struct Namespaces {
    host: String,
    client: String,
    address: Ipv4Addr,
    address6: Ipv6Addr,
    /// Whether the client's namespace belongs to this. On a switch, it belongs to the switch.
    owns_client: bool,
    /// Whether a router translates `address`.
    translated: bool,
}

impl Namespaces {
    /// The host's address without a switch.
    pub const HOST: &'static str = "10.99.0.2";
    /// The client's address without a switch.
    pub const CLIENT: &'static str = "10.99.0.1";
    /// The host's IPv6 address without a switch.
    pub const HOST6: &'static str = "fd99::2";
    /// The client's IPv6 address without a switch.
    pub const CLIENT6: &'static str = "fd99::1";

    /// Creates both namespaces with a veth pair between them.
    ///
    /// # Panics
    /// If that fails: it needs root rights and the program `ip`.
    pub fn new() -> Self {
        let stem = stem();
        let address = Self::HOST.parse().expect("an address");
        let address6 = Self::HOST6.parse().expect("an address");
        let (host, client) = (format!("{stem}h"), format!("{stem}c"));
        let own = Self { host, client, address, address6, owns_client: true, translated: false };
        let (host, client) = (own.host.as_str(), own.client.as_str());
        ip(&["netns", "add", host]);
        ip(&["netns", "add", client]);
        ip(&["-n", host, "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", client]);
        for (name, address, six) in [(host, Self::HOST, Self::HOST6), (client, Self::CLIENT, Self::CLIENT6)] {
            ip(&["-n", name, "address", "add", &format!("{address}/24"), "dev", "eth0"]);
            ip6(&["-n", name, "address", "add", &format!("{six}/64"), "dev", "eth0", "nodad"]);
            ip(&["-n", name, "link", "set", "lo", "up"]);
            ip(&["-n", name, "link", "set", "eth0", "up"]);
        }
        ip(&["-n", host, "route", "add", "default", "via", Self::CLIENT]);
        own
    }

    /// Creates a host's namespace on a switch. The client is the switch itself.
    ///
    /// # Panics
    /// If that fails.
    pub fn on(switch: &Switch, number: u8) -> Self {
        let host = format!("{}h{number}", switch.name());
        let address = switch.address(number);
        ip(&["netns", "add", &host]);
        let port = Switch::port(number);
        ip(&[
            "-n",
            &host,
            "link",
            "add",
            "eth0",
            "type",
            "veth",
            "peer",
            "name",
            &port,
            "netns",
            switch.name(),
        ]);
        ip(&["-n", &host, "address", "add", &format!("{address}/24"), "dev", "eth0"]);
        ip(&["-n", &host, "link", "set", "lo", "up"]);
        ip(&["-n", &host, "link", "set", "eth0", "up"]);
        ip(&["-n", &host, "route", "add", "default", "via", Switch::GATEWAY]);
        let address6 = switch.address6(number);
        ip6(&["-n", &host, "address", "add", &format!("{address6}/64"), "dev", "eth0", "nodad"]);
        ip6(&["-n", &host, "route", "add", "default", "via", Switch::GATEWAY6]);
        ip(&["-n", switch.name(), "link", "set", &port, "master", "br0", "up"]);
        Self {
            host,
            client: switch.name().to_owned(),
            address,
            address6,
            owns_client: false,
            translated: false,
        }
    }

    /// Adds a second link `eth1` from the host to the switch, with an address like `10.97.0.10/24`.
    ///
    /// # Panics
    /// If that fails.
    pub fn second_link(&self, switch: &Switch, number: u8, address: &str) {
        let (host, other, port) = (self.host.as_str(), switch.name(), format!("second{number}"));
        ip(&["-n", host, "link", "add", "eth1", "type", "veth", "peer", "name", &port, "netns", other]);
        ip(&["-n", other, "link", "set", &port, "master", "br0", "up"]);
        ip(&["-n", host, "address", "add", address, "dev", "eth1"]);
        ip(&["-n", host, "link", "set", "eth1", "up"]);
    }

    /// Changes the address of the host's second link.
    ///
    /// # Panics
    /// If there is no second link.
    pub fn readdress_second_link(&self, address: &str) {
        ip(&["-n", &self.host, "address", "flush", "dev", "eth1"]);
        ip(&["-n", &self.host, "address", "add", address, "dev", "eth1"]);
    }

    /// Moves a host on a switch into a cloud's private network. It sees only its own /24, whose first address is
    /// the switch; the default route leads to everything else.
    ///
    /// # Panics
    /// If that fails.
    pub fn move_to(&mut self, address: Ipv4Addr) {
        self.readdress(address, "br0");
        self.address = address;
    }

    /// Puts the host with this number behind a router that translates its public address (1:1 NAT). The switch is
    /// that router, and nobody reaches the host's own address.
    ///
    /// # Panics
    /// If that fails.
    pub fn translate(&mut self, number: u8) {
        let (own, public) = (Ipv4Addr::new(192, 168, number, 2), Ipv4Addr::new(203, 0, 113, 10 + number));
        let port = Switch::port(number);
        ip(&["-n", &self.client, "link", "set", &port, "nomaster"]);
        self.readdress(own, &port);
        ip(&["-n", &self.client, "route", "add", &public.to_string(), "dev", &port]);
        let to_host = format!("ip daddr {public} dnat to {own}");
        let rules = format!(
            "table ip router{number} {{\n\
             chain direct {{ type filter hook prerouting priority -300; ip daddr {own} drop; }}\n\
             chain inward {{ type nat hook prerouting priority -100; {to_host}; }}\n\
             chain client {{ type nat hook output priority -100; {to_host}; }}\n\
             chain outward {{ type nat hook postrouting priority 100; ip saddr {own} snat to {public}; }}\n}}\n"
        );
        crate::loss::nft_inside(&self.client(), &rules);
        let forward = || std::fs::write("/proc/sys/net/ipv4/ip_forward", "1");
        Self::inside(&self.client(), forward).expect("the switch can route");
        Self::inside(&self.host(), || crate::offload::finish_checksums("eth0"))
            .expect("a setting of the link");
        (self.address, self.translated) = (public, true);
    }

    /// Whether [`Self::address`] belongs to a router, not to the host.
    pub fn is_translated(&self) -> bool {
        self.translated
    }

    /// Adds a route to a range like `10.0.0.0/16`, through the client or the switch.
    ///
    /// # Panics
    /// If that fails.
    pub fn add_route(&self, range: &str) {
        let router = if self.owns_client { Self::CLIENT } else { Switch::GATEWAY };
        ip(&["-n", &self.host, "route", "add", range, "via", router]);
    }

    fn readdress(&self, address: Ipv4Addr, link_of_switch: &str) {
        let router = Ipv4Addr::from_bits(address.to_bits() & !0xff | 1).to_string();
        ip(&["-n", &self.client, "address", "replace", &format!("{router}/24"), "dev", link_of_switch]);
        ip(&["-n", &self.host, "-4", "address", "flush", "dev", "eth0"]);
        ip(&["-n", &self.host, "address", "add", &format!("{address}/24"), "dev", "eth0"]);
        ip(&["-n", &self.host, "route", "replace", "default", "via", &router]);
    }

    /// The host's IPv4 address.
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// The host's IPv6 address.
    pub fn address6(&self) -> Ipv6Addr {
        self.address6
    }

    /// The file of the host's network namespace.
    pub fn host(&self) -> PathBuf {
        file(&self.host)
    }

    /// The file of the client's network namespace.
    pub fn client(&self) -> PathBuf {
        file(&self.client)
    }

    /// Runs `work` inside a network namespace, in a separate thread.
    ///
    /// # Panics
    /// If the namespace is gone, or `work` panics.
    pub fn inside<T: Send>(namespace: &std::path::Path, work: impl FnOnce() -> T + Send) -> T {
        let file = File::open(namespace).expect("the namespace is there");
        std::thread::scope(|scope| {
            let inside = scope.spawn(move || {
                setns(file, CloneFlags::CLONE_NEWNET).expect("the namespace can be entered");
                work()
            });
            inside.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }
}

impl Default for Namespaces {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Namespaces {
    fn drop(&mut self) {
        delete(&self.host);
        if self.owns_client {
            delete(&self.client);
        }
    }
}

fn file(name: &str) -> PathBuf {
    PathBuf::from("/run/netns").join(name)
}

/// A unique prefix for names. It is short, because names of links have at most 15 characters.
pub(crate) fn stem() -> String {
    format!("sk{:x}x{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}

pub(crate) fn delete(namespace: &str) {
    let deleted = Command::new("ip").args(["netns", "delete", namespace]).output();
    if !deleted.is_ok_and(|output| output.status.success()) {
        eprintln!("the network namespace {namespace} was not removed");
    }
}

/// Like `ip`, but does nothing if the kernel has no IPv6.
pub(crate) fn ip6(arguments: &[&str]) {
    if std::path::Path::new("/proc/sys/net/ipv6").exists() {
        ip(arguments);
    }
}

pub(crate) fn ip(arguments: &[&str]) {
    let output = Command::new("ip").args(arguments).output().expect("the program ip is there (iproute2)");
    assert!(
        output.status.success(),
        "ip {}: {}",
        arguments.join(" "),
        String::from_utf8_lossy(&output.stderr)
    );
}
