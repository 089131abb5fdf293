//! The list of managers to which this worker can connect.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use skep_agent::{GrpcManager, Manager, Managers, SessionError};
use skep_identity::{LiveIdentity, client_channel};
use skep_macros::boxed_async;
use skep_runtime::Latest;

/// The known managers, tried in turn.
#[derive(Debug)]
pub struct KnownManagers {
    identity: LiveIdentity,
    addresses: Latest<Vec<String>>,
    next: AtomicUsize,
    /// The leader, if a manager has just named it.
    leader: Mutex<Option<String>>,
}

impl KnownManagers {
    /// Managers at these addresses (`host:port`). Changes to the list and renewed certificates take effect
    /// with the next connection.
    pub fn new(identity: LiveIdentity, addresses: Latest<Vec<String>>) -> Self {
        Self { identity, addresses, next: AtomicUsize::new(0), leader: Mutex::default() }
    }

    fn in_turn(&self) -> Option<String> {
        let turn = self.next.fetch_add(1, Ordering::Relaxed);
        let addresses = self.addresses.get();
        addresses.get(turn % addresses.len().max(1)).cloned()
    }
}

#[boxed_async]
impl Managers for KnownManagers {
    async fn pick(&self) -> Result<Arc<dyn Manager>, SessionError> {
        let named = self.leader.lock().take();
        let none = || SessionError::Unreachable("no manager is known".into());
        let address = named.or_else(|| self.in_turn()).ok_or_else(none)?;
        let identity = self.identity.clone();
        Ok(Arc::new(GrpcManager::new(move || client_channel(&identity, address.clone()))))
    }

    fn note_leader(&self, address: &str) {
        *self.leader.lock() = Some(address.to_owned());
    }
}
