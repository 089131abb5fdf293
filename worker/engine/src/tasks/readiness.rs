//! Decides from a task's sockets whether clients can reach it, and on which port it serves HTTP.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use skep_model::limits::INGRESS_NAME;
use skep_model::{ExpectedPorts, Protocol, ServiceSpec, TaskAssignment};
use skep_network::Listener;

use crate::containers::model::container::ContainerInfo;
use crate::engine::Engine;

/// How long a port that may be unused is waited for, if there is no other.
const OPTIONAL_WAIT: Duration = Duration::from_secs(30);
/// How long a program that has opened one port gets to open the next.
const SETTLE_TIME: Duration = Duration::from_secs(2);
/// Managers store the ports of each task.
const UNNAMED_PORTS_MAX: usize = 8;
/// The ports of SSH, SMTP, DNS and HTTPS, which web applications often have beside HTTP.
const NOT_HTTP: [u16; 4] = [22, 25, 53, 443];

/// What a task's readiness depends on, apart from its sockets.
#[derive(Debug, Default)]
pub(super) struct Readiness {
    pub(super) spec: Arc<ServiceSpec>,
    pub(super) expected: ExpectedPorts,
    /// The TCP ports that its image exposes.
    pub(super) exposed: BTreeSet<u16>,
    /// Its address on the ingress network, to which clients are sent.
    pub(super) address: Option<Ipv4Addr>,
    /// Whether it has passed a health check, and so has opened what it is going to open.
    pub(super) is_healthy: bool,
}

/// A task's sockets at one moment.
#[derive(Debug, Default)]
pub(super) struct Sockets {
    pub(super) tcp: BTreeSet<Listener>,
    /// Whether it has bound a published UDP port.
    pub(super) serves_udp: bool,
    /// How long the task has had to open them.
    pub(super) waited: Duration,
    /// The time since their number last grew.
    pub(super) unchanged: Duration,
}

impl Readiness {
    /// For a task that has passed its health check, if it has one. None if it has no TCP ports for clients.
    pub(super) fn of(task: &TaskAssignment, container: &ContainerInfo, engine: &Engine) -> Option<Self> {
        let has_named_ports =
            task.spec.is_proxied() || task.spec.target_ports(Protocol::Tcp).next().is_some();
        if !has_named_ports && !task.spec.hands_over_unnamed_ports() {
            return None;
        }
        let exposed = container.settings.exposed_ports.iter();
        let networks = engine.networks.swarm();
        let is_ingress = |id| networks.get(&id).is_some_and(|network| network.name == INGRESS_NAME);
        Some(Self {
            spec: Arc::clone(&task.spec),
            expected: task.expected_ports.clone(),
            exposed: exposed.filter_map(|port| port.trim_end_matches("/tcp").parse().ok()).collect(),
            address: task.networks.iter().find(|(id, _)| is_ingress(*id)).map(|(_, address)| *address),
            is_healthy: container.programs.health.is_some(),
        })
    }

    /// What the task still waits for; none if clients can reach it.
    pub(super) fn awaited(&self, sockets: &Sockets) -> Option<String> {
        if !self.spec.uses_ingress() {
            return self.awaited_by_other_services(sockets);
        }
        let http_port = match self.http_port(sockets) {
            Ok(port) => port,
            Err(awaited) => return Some(awaited),
        };
        let open = self.open_ports(sockets, http_port);
        let closed: BTreeSet<u16> = self.named_ports().filter(|port| !open.contains(port)).collect();
        let ExpectedPorts { required, previous, must_listen, .. } = &self.expected;
        let is_reached = match self.spec.is_proxied() {
            true => http_port.is_some() || self.spec.routed_ports().any(|port| open.contains(&port)),
            false => !open.is_empty() || (sockets.serves_udp && !must_listen),
        };
        let is_as_before = !previous.is_empty() && !previous.iter().any(|port| closed.contains(port));
        let missing: BTreeSet<u16> = required.iter().copied().filter(|port| closed.contains(port)).collect();
        if !missing.is_empty() {
            Some(self.server_on(&missing, sockets))
        } else if closed.is_empty() || (is_reached && (is_as_before || self.has_settled(sockets))) {
            None
        } else {
            Some(self.server_on(&closed, sockets))
        }
    }

    /// Nothing names the ports of such a task, so it has to listen if its predecessor does, and has no health check to go by.
    fn awaited_by_other_services(&self, sockets: &Sockets) -> Option<String> {
        let (previous, open) = (&self.expected.previous, self.open_ports(sockets, None));
        let is_as_before = previous.iter().all(|port| open.contains(port));
        if is_as_before || self.is_healthy || (!open.is_empty() && self.has_settled(sockets)) {
            return None;
        }
        let server = self.server_on(&BTreeSet::new(), sockets);
        Some(format!("{server}; the old task listens on port {}", list(previous)))
    }

    /// Whether the task runs even though nothing listens.
    pub(super) fn may_stay_closed(&self, sockets: &Sockets) -> bool {
        !self.expected.must_listen && self.has_had_time(sockets)
    }

    /// The routed and published TCP ports at which clients reach a server. Without any, those at which other services do.
    pub(super) fn open_ports(&self, sockets: &Sockets, http_port: Option<u16>) -> BTreeSet<u16> {
        if !self.spec.uses_ingress() {
            let outward = sockets.tcp.iter().filter(|listener| !listener.address.ip().is_loopback());
            return outward.map(|listener| listener.address.port()).take(UNNAMED_PORTS_MAX).collect();
        }
        let reached = sockets.tcp.iter().filter(|listener| self.is_reachable(listener));
        let reached: BTreeSet<u16> = reached.map(|listener| listener.address.port()).collect();
        self.named_ports().filter(|port| reached.contains(port)).chain(http_port).collect()
    }

    pub(super) fn named_ports(&self) -> impl Iterator<Item = u16> {
        self.spec.routed_ports().chain(self.spec.target_ports(Protocol::Tcp))
    }

    /// The port for routes that name none, if there are such routes. The error says what the task waits for.
    pub(super) fn http_port(&self, sockets: &Sockets) -> Result<Option<u16>, String> {
        if !self.spec.needs_http_port() {
            return Ok(None);
        }
        let open = sockets.tcp.iter().filter(|listener| self.is_on_ingress(listener));
        let open: BTreeSet<u16> = open.map(|listener| listener.address.port()).collect();
        let previous = self.expected.previous_http;
        if open.contains(&previous) {
            return Ok(Some(previous));
        }
        let [open, exposed] = [&open, &self.exposed].map(|ports| ports - &NOT_HTTP.into());
        // Only the image can say that the port has changed. Any other port may be one for metrics or debugging.
        let is_unchanged = previous != 0 && (exposed.contains(&previous) || exposed.is_disjoint(&open));
        let likely = if is_unchanged { [previous].into() } else { exposed };
        let mut candidates = &open & &likely;
        if candidates.is_empty() && !is_unchanged && (likely.is_empty() || self.has_had_time(sockets)) {
            candidates.clone_from(&open);
        }
        let Some(&lowest) = candidates.first() else {
            let advice = if open.is_empty() { "" } else { "; to use another port, set the route's port" };
            return Err(self.server_on(&likely, sockets) + advice);
        };
        let usual = [80, 8080].into_iter().find(|port| candidates.contains(port));
        let is_obvious = previous == 0 && (usual == Some(80) || candidates == likely);
        let is_complete = usual.is_some() || likely.is_subset(&open) || self.has_had_time(sockets);
        if usual.is_none() && candidates.len() > 1 && self.expected.must_listen {
            Err(format!("the route's port to be set, because it listens on several: {}", list(&candidates)))
        } else if is_obvious || (is_complete && self.has_settled(sockets)) {
            Ok(usual.or(Some(lowest)))
        } else {
            Err(format!("ports other than {} to open, because the route names no port", list(&candidates)))
        }
    }

    fn has_settled(&self, sockets: &Sockets) -> bool {
        self.is_healthy || sockets.unchanged >= SETTLE_TIME
    }

    fn has_had_time(&self, sockets: &Sockets) -> bool {
        self.is_healthy || sockets.waited >= OPTIONAL_WAIT
    }

    /// Unlike a route, a published port also works over IPv6, and in host mode over other networks.
    fn is_reachable(&self, listener: &Listener) -> bool {
        let port = listener.address.port();
        let has_other_way = || {
            self.spec.target_ports(Protocol::Tcp).any(|target| target == port)
                && self.spec.routed_ports().all(|routed| routed != port)
                && (!listener.accepts_ipv4 || self.spec.endpoint.host_ports().any(|own| own.target == port))
        };
        self.is_on_ingress(listener) || (!listener.address.ip().is_loopback() && has_other_way())
    }

    fn is_on_ingress(&self, listener: &Listener) -> bool {
        let bound = listener.address.ip();
        listener.accepts_ipv4
            && !bound.is_loopback()
            && (bound.is_unspecified() || self.address.is_none_or(|own| bound == own))
    }

    /// Describes a server on these ports, or on any if there are none, and what there is instead.
    fn server_on(&self, ports: &BTreeSet<u16>, sockets: &Sockets) -> String {
        let server = match ports.len() {
            0 => "a server on any port".to_owned(),
            1 => format!("a server on port {}", list(ports)),
            _ => format!("a server on ports {}", list(ports)),
        };
        let mut unreachable = sockets.tcp.iter().filter(|listener| !self.is_on_ingress(listener));
        match unreachable.find(|listener| ports.is_empty() || ports.contains(&listener.address.port())) {
            Some(Listener { address, .. }) => {
                format!("{server}: it listens on {address}, which clients cannot reach; bind it to 0.0.0.0")
            }
            None if sockets.tcp.is_empty() => server,
            None => format!("{server}: it listens on {}", list(sockets.tcp.iter().map(|it| it.address))),
        }
    }
}

/// Only the first few, since the text is stored.
fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    items.into_iter().take(8).map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}
