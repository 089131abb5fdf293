//! What all threads of the process share.

use std::hash::{BuildHasher, RandomState};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Instant;

use parking_lot::Mutex;

use super::access_log::AccessLog;
use super::limiter::ConnectionLimiter;
use crate::exchange::BodyStore;

pub(crate) struct ProcessState {
    pub(crate) https_port: u16,
    pub(super) limiter: Arc<ConnectionLimiter>,
    pub(crate) access_log: AccessLog,
    /// Rises with each client that is given a side of a canary.
    pub(crate) draws: AtomicU64,
    pub(super) refused_connections: AtomicU64,
    pub(super) failed_handshakes: AtomicU64,
    pub(crate) unrouted: AtomicU64,
    pub(crate) bodies: Arc<BodyStore>,
    /// When the daemon last called.
    pub(crate) daemon_heard: Mutex<Instant>,
}

impl ProcessState {
    pub(crate) fn new(https_port: u16, connections: usize, bodies: Option<OwnedFd>) -> Self {
        Self {
            https_port,
            limiter: Arc::new(ConnectionLimiter::new(connections)),
            access_log: AccessLog::default(),
            // Otherwise the first client of every node would be on the same side.
            draws: AtomicU64::new(RandomState::new().hash_one(0) >> 32),
            refused_connections: AtomicU64::new(0),
            failed_handshakes: AtomicU64::new(0),
            unrouted: AtomicU64::new(0),
            bodies: Arc::new(BodyStore::new(bodies)),
            daemon_heard: Mutex::new(Instant::now()),
        }
    }
}
