//! A DNS server for clusters.

use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::cluster::Cluster;
use crate::namespace::Namespaces;
use crate::switch::Switch;

/// Replaces the DNS servers in this machine's `/etc/resolv.conf`, which the hosts of a cluster cannot reach.
/// Answers that every name is unknown, so that clients do not wait for a timeout.
#[derive(Debug)]
pub struct Resolver {
    stop: Arc<AtomicBool>,
    answering: Vec<JoinHandle<()>>,
}

impl Resolver {
    /// Answers the hosts of this cluster until this is dropped.
    ///
    /// # Panics
    /// If an address is not available.
    pub fn start(cluster: &Cluster) -> Self {
        let text = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
        let named = text.lines().filter_map(|line| line.strip_prefix("nameserver ")?.trim().parse().ok());
        let stop = Arc::new(AtomicBool::new(false));
        let mut answering = Vec::new();
        for server in named {
            let IpAddr::V4(server) = server else { continue };
            for namespace in places(cluster, server) {
                let socket =
                    Namespaces::inside(&namespace, || UdpSocket::bind((server, 53)).expect("a free port"));
                let stop = Arc::clone(&stop);
                answering.push(std::thread::spawn(move || answer(&socket, &stop, None)));
            }
        }
        Self { stop, answering }
    }

    /// Answers on the switch's own address, and knows one name.
    ///
    /// # Panics
    /// If the port is taken.
    pub fn with_name(switch: &Switch, name: &'static str, address: Ipv4Addr) -> Self {
        let bind = || UdpSocket::bind((Switch::GATEWAY, 53)).expect("a free port");
        let socket = Namespaces::inside(&switch.namespace(), bind);
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let answering = std::thread::spawn(move || answer(&socket, &stopped, Some((name, address))));
        Self { stop, answering: vec![answering] }
    }
}

impl Drop for Resolver {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        self.answering.drain(..).for_each(|thread| drop(thread.join()));
    }
}

/// The namespaces in which the server must listen: the switch, or each host if the server has a loopback
/// address.
fn places(cluster: &Cluster, server: Ipv4Addr) -> Vec<PathBuf> {
    if server.is_loopback() {
        return (0..cluster.len()).map(|number| cluster.host(number).namespaces().host()).collect();
    }
    cluster.switch().add_address(server);
    vec![cluster.switch().namespace()]
}

fn answer(socket: &UdpSocket, stop: &AtomicBool, known: Option<(&str, Ipv4Addr)>) {
    socket.set_read_timeout(Some(Duration::from_millis(100))).expect("a timeout");
    let mut bytes = [0; 512];
    while !stop.load(Ordering::Relaxed) {
        if let Ok((length, from)) = socket.recv_from(&mut bytes)
            && length >= 12
        {
            // Marks the query as a response (QR) with the code "no such name" (3).
            bytes[2] |= 0x80;
            bytes[3] = 3;
            let unknown = &bytes[..length];
            let found = known.and_then(|(name, address)| found(unknown, name, address));
            drop(socket.send_to(found.as_deref().unwrap_or(unknown), from));
        }
    }
}

/// The response, if the question in `message` is about this name. The format is that of RFC 1035, 4.1.
fn found(message: &[u8], name: &str, address: Ipv4Addr) -> Option<Vec<u8>> {
    let mut labels = Vec::new();
    for label in name.split('.').chain([""]) {
        labels.push(u8::try_from(label.len()).ok()?);
        labels.extend(label.bytes());
    }
    let question = message.get(12..12 + labels.len() + 4)?;
    let is_type_a = question.strip_prefix(&labels[..])?.starts_with(&[0, 1]);
    // Recursion is available, no error; one question, and one answer or none.
    let mut response = [&message[..3], &[0x80, 0, 1, 0, u8::from(is_type_a), 0, 0, 0, 0], question].concat();
    if is_type_a {
        // The question's name, type A, class IN, a TTL of 0, four bytes.
        response.extend([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4]);
        response.extend(address.octets());
    }
    Some(response)
}
