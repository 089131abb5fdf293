//! The certificates that the swarm gets for the names of routes, and the keys with which it gets them.

use crate::{CertificateId, Content, Meta, Timestamp};

/// The certificate for one name, and how far its next one has come. A new leader goes on from here.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Certificate {
    pub id: CertificateId,
    pub meta: Meta,
    pub name: String,
    /// The chain and its key in PEM; empty before the first one.
    pub bundle: Content,
    /// The URL of the ACME server that has issued it; empty for the swarm's own authority; `secret NAME` for the copy of a
    /// route's own.
    pub issuer: String,
    pub expires_at: Timestamp,
    pub renew_at: Timestamp,
    pub request: CertificateRequest,
    /// Whether the name was looked up in DNS.
    pub looked_up: bool,
    /// The addresses that were found there, sorted.
    pub addresses: Vec<String>,
    /// The records that may be in DNS, and must be removed there when their order has ended.
    pub records: Vec<ChallengeRecord>,
}

/// The TXT record of a DNS-01 challenge.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ChallengeRecord {
    /// `_acme-challenge.` and the host name, or where an alias leads from there.
    pub name: String,
    pub value: String,
}

/// The attempts to get the next certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct CertificateRequest {
    /// The URL of the ACME server that was asked.
    pub server: String,
    pub order: Option<AcmeOrder>,
    /// Number of failures in a row.
    pub failures: u32,
    /// How many of them were not refusals.
    pub outages: u32,
    /// The last of them.
    pub error: String,
    pub retry_at: Timestamp,
    /// True if the server has named that time, so that nothing but a user may bring it forward.
    pub is_limited: bool,
    /// The [`crate::ClusterSpec::acme_fingerprint`] of the last failure; 0 if it is not known.
    pub settings: u64,
}

/// An order that the ACME server has accepted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct AcmeOrder {
    pub url: String,
    /// The key of the new certificate, in PEM.
    pub key: Content,
    /// The token of the HTTP-01 challenge; empty if there is none to answer.
    pub token: String,
    /// What nodes answer to it, or the value of the TXT record for DNS-01.
    pub answer: String,
}

/// Each of these is made when it is first needed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct HttpKeys {
    /// The swarm's own authority for private names: certificate and key in PEM.
    pub root: Content,
    /// The credentials of the ACME account.
    pub account: Content,
    /// Its server, its contact, and the key id of its external account if it has one, with a space between them.
    pub account_of: String,
    /// The accounts at other servers, for a swarm that returns to one. The latest is last.
    pub earlier_accounts: Vec<EarlierAccount>,
}

/// See [`HttpKeys`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct EarlierAccount {
    pub account: Content,
    pub account_of: String,
}

impl Certificate {
    /// The record of a name without a certificate.
    pub fn new(name: &str) -> Self {
        Self {
            id: Self::id_of(name),
            meta: Meta::default(),
            name: name.to_owned(),
            bundle: Content::default(),
            issuer: String::new(),
            expires_at: Timestamp::NEVER,
            renew_at: Timestamp::NEVER,
            request: CertificateRequest::default(),
            looked_up: false,
            addresses: Vec::new(),
            records: Vec::new(),
        }
    }

    pub fn id_of(name: &str) -> CertificateId {
        CertificateId::new(crate::base::hashed(name.bytes()))
    }
}
