//! Counts the connections of clients, and decides whether there is room for another.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::limits;
use crate::routing::subscriber;

pub(super) struct ConnectionLimiter {
    room: usize,
    counts: Mutex<Counts>,
}

#[derive(Default)]
struct Counts {
    all: usize,
    by_address: HashMap<IpAddr, usize>,
}

/// Counts as a connection until it is dropped.
pub(super) struct ConnectionPermit {
    limiter: Arc<ConnectionLimiter>,
    address: IpAddr,
}

impl ConnectionLimiter {
    pub(super) fn new(room: usize) -> Self {
        Self { room, counts: Mutex::default() }
    }

    pub(super) fn admit(self: &Arc<Self>, address: IpAddr, trusted: bool) -> Option<ConnectionPermit> {
        let address = subscriber(address);
        let mut counts = self.counts.lock();
        let own = counts.by_address.get(&address).copied().unwrap_or(0);
        let greedy = !trusted && own >= limits::CONNECTIONS_OF_ADDRESS && counts.all >= self.room / 4 * 3;
        if greedy || counts.all >= self.room {
            return None;
        }
        counts.all += 1;
        counts.by_address.insert(address, own + 1);
        Some(ConnectionPermit { limiter: Arc::clone(self), address })
    }

    pub(super) fn connections(&self) -> usize {
        self.counts.lock().all
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut counts = self.limiter.counts.lock();
        counts.all -= 1;
        if let Some(own @ 2..) = counts.by_address.remove(&self.address) {
            counts.by_address.insert(self.address, own - 1);
        }
    }
}

#[cfg(test)]
#[path = "limiter_test.rs"]
mod tests;
