//! The interface to ACME servers (RFC 8555) and to DNS.

use std::net::IpAddr;
use std::time::Duration;

use async_trait::async_trait;
use skep_model::{AcmeOrder, ClusterSpec, Content, Timestamp};

#[async_trait]
pub trait Acme: Send + Sync {
    /// Makes an account at the swarm's server, and returns its credentials.
    async fn register(&self, spec: &ClusterSpec) -> Result<Content, AcmeError>;

    async fn open(
        &self,
        spec: &ClusterSpec,
        credentials: &Content,
    ) -> Result<Box<dyn AcmeAccount>, AcmeError>;

    /// The addresses of a name; empty if it has none.
    async fn look_up(&self, name: &str) -> Vec<IpAddr>;
}

#[async_trait]
pub trait AcmeAccount: Send + Sync {
    /// Places an order and returns its URL. `replaces` is the bundle that it renews.
    async fn order(&self, name: &str, replaces: Option<&Content>) -> Result<String, AcmeError>;

    /// The token and the answer of the order's HTTP-01 challenge; none if the name is authorized already.
    async fn challenge(&self, order: &str) -> Result<Option<(String, String)>, AcmeError>;

    /// Takes the order from whatever state it has to its end, and returns the chain in PEM.
    async fn complete(&self, name: &str, order: &AcmeOrder) -> Result<String, AcmeError>;

    /// When the server wants a bundle renewed (ARI, RFC 9773); none if it does not say.
    async fn renewal_window(&self, bundle: &Content) -> Result<Option<RenewalWindow>, AcmeError>;
}

#[derive(Clone, Copy, Debug)]
pub struct RenewalWindow {
    pub start: Timestamp,
    pub end: Timestamp,
    /// When to ask again.
    pub again: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AcmeError {
    /// The server was not reached, or had a fault of its own. An order can go on later.
    #[error("{0}")]
    Unavailable(String),
    /// A rate limit, with the time for which it holds.
    #[error("{0}")]
    Limited(String, Duration),
    /// The order has failed, or cannot be placed.
    #[error("{0}")]
    Refused(String),
    /// The server no longer accepts the account.
    #[error("{0}")]
    NoAccount(String),
}
