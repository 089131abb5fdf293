//! The settings for DNS-01 and external account binding. Their secrets are written, and never read.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_model::{Content, DnsProvider, DnsProviderKind, ExternalAccount};

/// Where the TXT records of DNS-01 challenges are written.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DnsProviderSettings {
    /// `rfc2136`, `cloudflare` or `hook`.
    pub provider: String,
    /// Each stands for a name and all below it. The names that match one with `*.` share a wildcard certificate.
    pub domains: Vec<String>,
    /// The DNS server with an optional port, or the URL of the API.
    pub server: String,
    /// The name of the TSIG key, or the user of the hook.
    pub key: String,
    /// Of the TSIG key; empty for `hmac-sha256`.
    pub algorithm: String,
    /// The TSIG key in base64, the API token, or the password. If it is missing, that of a stored provider with the same
    /// domains, server and key stays.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub secret: String,
    /// The DNS server that is asked for aliases and name servers; empty for the leader's own.
    pub resolver: String,
    /// The longest wait for a record to reach all name servers, in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait: Option<u64>,
}

/// Ties the ACME account to a customer of the authority. Both fields are empty if there is none.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ExternalAccountSettings {
    /// The id of the key.
    pub key: String,
    /// The MAC key in base64url. If it is missing, the stored one with this id stays.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub secret: String,
}

impl DnsProviderSettings {
    pub(super) fn kind(&self) -> Option<DnsProviderKind> {
        DnsProviderKind::ALL.into_iter().find(|kind| kind.word() == self.provider)
    }

    pub(super) fn applied(self, stored: &[DnsProvider]) -> DnsProvider {
        let kind = self.kind().unwrap_or_default();
        let Self { domains, server, key, algorithm, secret, resolver, wait, provider: _ } = self;
        let same = stored
            .iter()
            .find(|it| (it.kind, &it.domains, &it.server, &it.key) == (kind, &domains, &server, &key));
        let secret = given_or(secret, same.map(|it| &it.secret));
        DnsProvider {
            kind,
            domains,
            server,
            key,
            algorithm,
            secret,
            resolver,
            wait: wait.map(Duration::from_nanos),
        }
    }
}

impl ExternalAccountSettings {
    pub(super) fn applied(self, stored: Option<&ExternalAccount>) -> Option<ExternalAccount> {
        let secret = given_or(self.secret, stored.filter(|it| it.key_id == self.key).map(|it| &it.secret));
        Some(ExternalAccount { key_id: self.key, secret }).filter(|it| *it != ExternalAccount::default())
    }
}

fn given_or(given: String, stored: Option<&Content>) -> Content {
    if given.is_empty() { stored.cloned().unwrap_or_default() } else { Content(given.into_bytes()) }
}

impl From<&DnsProvider> for DnsProviderSettings {
    fn from(provider: &DnsProvider) -> Self {
        let DnsProvider { kind, domains, server, key, algorithm, resolver, wait, secret: _ } =
            provider.clone();
        let wait = wait.map(|wait| u64::try_from(wait.as_nanos()).unwrap_or(u64::MAX));
        Self {
            provider: kind.word().into(),
            domains,
            server,
            key,
            algorithm,
            secret: String::new(),
            resolver,
            wait,
        }
    }
}

impl From<&ExternalAccount> for ExternalAccountSettings {
    fn from(binding: &ExternalAccount) -> Self {
        Self { key: binding.key_id.clone(), secret: String::new() }
    }
}

impl std::fmt::Debug for DnsProviderSettings {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("DnsProviderSettings(..)")
    }
}

impl std::fmt::Debug for ExternalAccountSettings {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("ExternalAccountSettings(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_not_read_and_survives_only_an_update_that_sends_it_to_the_same_place() {
        let secret = Content(b"hush".into());
        let stored = [DnsProvider { server: "ns1".into(), secret: secret.clone(), ..DnsProvider::default() }];
        let read = DnsProviderSettings::from(&stored[0]);
        assert_eq!((read.secret.as_str(), read.clone().applied(&stored)), ("", stored[0].clone()));
        assert_eq!(DnsProviderSettings { server: "other".into(), ..read }.applied(&stored).secret.0, b"");
        let binding = ExternalAccount { key_id: "kid".into(), secret };
        assert_eq!(ExternalAccountSettings::from(&binding).applied(Some(&binding)), Some(binding.clone()));
        assert_eq!(ExternalAccountSettings::default().applied(Some(&binding)), None);
    }
}
