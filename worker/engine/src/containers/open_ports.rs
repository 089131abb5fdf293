//! Tells whether a container has opened a TCP port to others. Database images open none while they import.

use skep_network::{Listeners, namespace_of};

pub(crate) async fn sockets_of(pid: i32) -> Option<Listeners> {
    Listeners::open(namespace_of(pid).ok()?).await.ok()
}

pub(crate) fn has_open_port(sockets: Option<&mut Listeners>) -> bool {
    let all = sockets.and_then(|sockets| sockets.tcp().ok()).unwrap_or_default();
    all.iter().any(|listener| !listener.address.ip().is_loopback())
}
