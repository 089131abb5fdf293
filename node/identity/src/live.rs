//! A node's current identity, which can be replaced while the node runs.

use std::sync::Arc;

use arc_swap::ArcSwap;
use rustls::{ClientConfig, ServerConfig};

use crate::tls::{client_config, server_config};
use crate::{IdentityError, NodeIdentity};

/// A node's current identity. After a renewal, new connections use the new certificate, both as a client and
/// as a server. Open connections continue. Clones share the same identity.
#[derive(Clone, Debug)]
pub struct LiveIdentity {
    current: Arc<ArcSwap<IdentityWithTls>>,
}

/// An identity with its prepared TLS settings.
#[derive(Debug)]
struct IdentityWithTls {
    version: u64,
    identity: NodeIdentity,
    server: Arc<ServerConfig>,
    client: Arc<ClientConfig>,
}

impl IdentityWithTls {
    fn new(version: u64, identity: NodeIdentity) -> Result<Self, IdentityError> {
        let (server, client) = (server_config(&identity)?, client_config(&identity)?);
        Ok(Self { version, identity, server, client })
    }
}

impl LiveIdentity {
    /// Starts with this identity.
    ///
    /// # Errors
    /// When the identity cannot be used.
    pub fn new(identity: NodeIdentity) -> Result<Self, IdentityError> {
        let first = IdentityWithTls::new(1, identity)?;
        Ok(Self { current: Arc::new(ArcSwap::from_pointee(first)) })
    }

    /// The current identity.
    pub fn get(&self) -> NodeIdentity {
        self.current.load().identity.clone()
    }

    /// The version of the identity, which grows with each [`LiveIdentity::set`]. A connection opened under an
    /// earlier version uses an older certificate.
    pub fn version(&self) -> u64 {
        self.current.load().version
    }

    /// Replaces the identity for all new connections.
    ///
    /// # Errors
    /// When the new identity cannot be used. The previous one stays in use.
    pub fn set(&self, identity: NodeIdentity) -> Result<(), IdentityError> {
        let next = IdentityWithTls::new(self.version() + 1, identity)?;
        self.current.store(Arc::new(next));
        Ok(())
    }

    /// The server settings for the next connection.
    pub fn server(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.current.load().server)
    }

    pub(crate) fn client(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.current.load().client)
    }
}
