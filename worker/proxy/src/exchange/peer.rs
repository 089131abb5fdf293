//! The other end of a client's connection.

use std::cell::OnceCell;
use std::net::IpAddr;
use std::rc::Rc;

use http::HeaderValue;

use crate::process::Thread;

pub(crate) struct Peer {
    pub(crate) thread: Rc<Thread>,
    pub(super) address: IpAddr,
    pub(super) address_text: HeaderValue,
    /// The name in the TLS handshake. `None` without TLS.
    pub(crate) tls_name: Option<Box<str>>,
    /// The lot of requests without a canary's cookie.
    pub(super) lot: OnceCell<u64>,
    /// Whether the connection comes from a load balancer.
    pub(crate) is_balanced: bool,
}

impl Peer {
    pub(crate) fn new(
        thread: Rc<Thread>,
        address: IpAddr,
        is_balanced: bool,
        tls_name: Option<&str>,
    ) -> Rc<Self> {
        let address_text =
            HeaderValue::try_from(address.to_string()).unwrap_or(HeaderValue::from_static("unknown"));
        Rc::new(Self {
            thread,
            address,
            address_text,
            tls_name: tls_name.map(Box::from),
            lot: OnceCell::new(),
            is_balanced,
        })
    }

    /// Whether the client should make a new connection, which its load balancer takes to a healthy node.
    pub(crate) fn should_move(&self) -> bool {
        self.is_balanced && self.thread.routing.borrow().unhealthy.is_some()
    }
}
