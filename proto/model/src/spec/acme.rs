//! The swarm's settings for DNS-01 and external account binding, and which authority certifies a name.

use std::time::Duration;

use crate::{ClusterSpec, Content, host_matches, is_private_name, is_reserved_name};

/// Authorities that certify only names of the public DNS.
const PUBLIC_AUTHORITIES: [&str; 3] = [".letsencrypt.org", ".zerossl.com", ".pki.goog"];

/// Where the leader writes the TXT records of DNS-01 challenges.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct DnsProvider {
    pub kind: DnsProviderKind,
    /// `example.com` stands for that name and all below it, each with a certificate of its own. The names that match
    /// `*.example.com` share one wildcard certificate.
    pub domains: Vec<String>,
    /// The DNS server with an optional port, or the URL of the API; empty for Cloudflare's own.
    pub server: String,
    /// The name of the TSIG key, or the user of the hook.
    pub key: String,
    /// Of the TSIG key; empty for `hmac-sha256`.
    pub algorithm: String,
    /// The TSIG key in base64, the API token, or the password.
    pub secret: Content,
    /// The DNS server that is asked for aliases and name servers; empty for the leader's own.
    pub resolver: String,
    /// The longest wait for a record to reach all name servers.
    pub wait: Option<Duration>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum DnsProviderKind {
    #[default]
    Rfc2136,
    Cloudflare,
    Hook,
}

/// Ties a new ACME account to a customer of the authority (RFC 8555, 7.3.4).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ExternalAccount {
    pub key_id: String,
    /// The MAC key in base64url.
    pub secret: Content,
}

impl DnsProviderKind {
    pub const ALL: [Self; 3] = [Self::Rfc2136, Self::Cloudflare, Self::Hook];

    pub fn word(self) -> &'static str {
        match self {
            Self::Rfc2136 => "rfc2136",
            Self::Cloudflare => "cloudflare",
            Self::Hook => "hook",
        }
    }
}

impl ClusterSpec {
    /// Whether the swarm's own authority certifies a name, and not the ACME server.
    pub fn uses_own_authority(&self, name: &str) -> bool {
        let host = self.acme_server().split('/').nth(2).unwrap_or_default();
        is_private_name(name)
            || (is_reserved_name(name) && PUBLIC_AUTHORITIES.iter().any(|domain| host.ends_with(domain)))
    }

    /// The name of the certificate for a host: a wildcard that it shares, or its own.
    pub fn certified_name<'s>(&'s self, host: &'s str) -> &'s str {
        let mut domains = self.acme_dns.iter().flat_map(|provider| &provider.domains);
        domains.find(|domain| host_matches(domain, host)).map_or(host, String::as_str)
    }

    /// The provider for the certificate of this name; none for HTTP-01. The longest domain wins.
    pub fn dns_provider(&self, name: &str) -> Option<&DnsProvider> {
        if self.uses_own_authority(name) {
            return None;
        }
        let has_name = |domain: &str| {
            name.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        };
        let all = self
            .acme_dns
            .iter()
            .flat_map(|provider| provider.domains.iter().map(move |domain| (domain, provider)));
        let found = all.filter(|(domain, _)| has_name(domain)).max_by_key(|(domain, _)| domain.len());
        found.map(|(_, provider)| provider)
    }

    /// Whether there is a way to get a certificate of this name. Only DNS-01 proves a wildcard.
    pub fn can_certify(&self, name: &str) -> bool {
        !name.starts_with('*') || self.uses_own_authority(name) || self.dns_provider(name).is_some()
    }

    /// Changes with every setting on which an order depends. It is never 0.
    pub fn acme_fingerprint(&self) -> u64 {
        let providers = self.acme_dns.iter().flat_map(|provider| {
            let texts = [&provider.server, &provider.key, &provider.algorithm, &provider.resolver]
                .into_iter()
                .chain(&provider.domains);
            texts.map(String::as_bytes).chain([provider.kind.word().as_bytes(), &provider.secret.0])
        });
        let waits = self
            .acme_dns
            .iter()
            .flat_map(|provider| provider.wait.unwrap_or_default().as_secs().to_le_bytes());
        let binding = self.acme_eab.iter().flat_map(|account| [account.key_id.as_bytes(), &account.secret.0]);
        let general = [self.acme_server(), &self.acme_email, &self.acme_roots].map(str::as_bytes);
        let bytes = general
            .into_iter()
            .chain(providers)
            .chain(binding)
            .flat_map(|text| text.iter().copied().chain([0]));
        u64::try_from(crate::base::hashed(bytes.chain(waits)) >> 64).unwrap_or_default().max(1)
    }

    /// The settings as users other than admins may see them.
    #[must_use]
    pub fn without_secrets(mut self) -> Self {
        for provider in &mut self.acme_dns {
            provider.secret.0.clear();
        }
        if let Some(account) = &mut self.acme_eab {
            account.secret.0.clear();
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_shares_a_listed_wildcard_and_takes_the_provider_of_its_longest_domain() {
        let provider = |kind, domains: &[&str]| DnsProvider {
            kind,
            domains: domains.iter().map(ToString::to_string).collect(),
            ..DnsProvider::default()
        };
        let acme_dns = vec![
            provider(DnsProviderKind::Hook, &["example.com"]),
            provider(DnsProviderKind::Cloudflare, &["*.home.example.com", "*.example.org"]),
        ];
        let spec = ClusterSpec { acme_dns, ..ClusterSpec::default() };
        for (host, name, kind) in [
            ("example.com", "example.com", "hook"),
            ("*.example.com", "*.example.com", "hook"),
            ("home.example.com", "home.example.com", "hook"),
            ("nas.home.example.com", "*.home.example.com", "cloudflare"),
            ("*.example.org", "*.example.org", "cloudflare"),
            ("example.org", "example.org", ""),
            ("a.b.example.org", "a.b.example.org", ""),
            ("badexample.com", "badexample.com", ""),
        ] {
            assert_eq!(spec.certified_name(host), name);
            assert_eq!(spec.dns_provider(name).map_or("", |it| it.kind.word()), kind, "{host}");
        }
        assert!(spec.can_certify("*.a.example.com") && !spec.can_certify("*.a.example.org"));
    }

    #[test]
    fn reserved_names_go_only_to_a_private_acme_server() {
        let own = ClusterSpec { acme_directory: "https://ca.lan/acme".into(), ..ClusterSpec::default() };
        for (name, by_default, with_own) in [
            ("nas.lan", true, false),
            ("*.home.arpa", true, false),
            ("nas.internal", true, true),
            ("nas.milan", false, false),
            ("lan.example.com", false, false),
        ] {
            let found = (ClusterSpec::default().uses_own_authority(name), own.uses_own_authority(name));
            assert_eq!(found, (by_default, with_own), "{name}");
        }
    }
}
