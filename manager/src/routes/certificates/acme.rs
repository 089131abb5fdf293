//! The interface to ACME servers (RFC 8555) and to DNS.

use std::net::IpAddr;
use std::time::Duration;

use skep_macros::boxed_async;
use skep_model::{AcmeOrder, ChallengeRecord, ClusterSpec, Content, DnsProvider, Timestamp};

#[boxed_async]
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

    /// Where the aliases of a name lead; the name itself if it has none.
    async fn follow_aliases(&self, provider: &DnsProvider, name: &str) -> Result<String, AcmeError>;

    /// Adds a TXT record beside others of its name, unless it is there, and waits for it to reach the name servers.
    async fn publish(
        &self,
        spec: &ClusterSpec,
        provider: &DnsProvider,
        record: &ChallengeRecord,
    ) -> Result<(), AcmeError>;

    /// Removes this record, if it is there, and no other.
    async fn withdraw(
        &self,
        spec: &ClusterSpec,
        provider: &DnsProvider,
        record: &ChallengeRecord,
    ) -> Result<(), AcmeError>;
}

#[boxed_async]
pub trait AcmeAccount: Send + Sync {
    /// Gives the account the contact of the settings that it was opened with.
    async fn update_contact(&self) -> Result<(), AcmeError>;

    /// Places an order and returns its URL. `replaces` is the bundle that it renews.
    async fn order(&self, name: &str, replaces: Option<&Content>) -> Result<String, AcmeError>;

    /// The order's DNS-01 or HTTP-01 challenge; none if the name is authorized already.
    async fn challenge(&self, order: &str, by_dns: bool) -> Result<Option<Challenge>, AcmeError>;

    /// Takes the order from whatever state it has to its end, and returns the chain in PEM.
    async fn complete(&self, name: &str, order: &AcmeOrder) -> Result<String, AcmeError>;

    /// When the server wants a bundle renewed (ARI, RFC 9773); none if it does not say.
    async fn renewal_window(&self, bundle: &Content) -> Result<Option<RenewalWindow>, AcmeError>;
}

/// See [`AcmeOrder`].
#[derive(Clone, Debug)]
pub struct Challenge {
    pub token: String,
    pub answer: String,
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
    /// The server or the DNS provider was not reached, or had a fault of its own. An order can go on later.
    #[error("{0}")]
    Unavailable(String),
    /// A rate limit. One of the account or the server holds for all names.
    #[error("{reason}")]
    Limited { reason: String, wait: Duration, for_all: bool },
    /// The order has failed, or cannot be placed.
    #[error("{0}")]
    Refused(String),
    /// The server no longer accepts the account.
    #[error("{0}")]
    NoAccount(String),
}

impl From<skep_store::WriteError> for AcmeError {
    fn from(error: skep_store::WriteError) -> Self {
        Self::Unavailable(error.to_string())
    }
}
