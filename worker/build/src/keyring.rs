//! Where a build gets secrets and logins.

use std::collections::BTreeMap;
use std::fmt::{self, Debug, Formatter};

use skep_macros::boxed_async;
use tokio::net::UnixStream;

use crate::Secret;

/// The secrets and logins of whoever asked for a build. Each is asked for only when it is needed.
#[boxed_async]
pub trait Keyring: Send + Sync {
    /// The secret with this id.
    async fn secret(&self, id: &str) -> Option<Secret>;

    /// The login for a registry, such as `docker.io`, in Docker's JSON.
    async fn login(&self, registry: &str) -> Option<Secret>;

    /// Whether there is an SSH agent with this id.
    async fn has_agent(&self, _id: &str) -> bool {
        false
    }

    /// Connects a command to that agent, until one of them ends.
    async fn forward_agent(&self, _id: &str, _command: UnixStream) {}
}

impl Debug for dyn Keyring {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("Keyring")
    }
}

/// Secrets by their ids, and no logins.
#[boxed_async]
impl Keyring for BTreeMap<String, Secret> {
    async fn secret(&self, id: &str) -> Option<Secret> {
        self.get(id).cloned()
    }

    async fn login(&self, _: &str) -> Option<Secret> {
        None
    }
}
