//! Validation of the settings for DNS-01 and external account binding. No error shows a secret.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::route::check_host_and_path;
use crate::{ClusterSpec, Content, DnsProvider, DnsProviderKind, Invalid, Route, is_private_name};

const WAIT_MAX: Duration = Duration::from_secs(3_600);

pub(super) fn validate_acme(spec: &ClusterSpec) -> Result<(), Invalid> {
    let mut domains = BTreeSet::new();
    for provider in &spec.acme_dns {
        check_provider(provider, &mut domains).map_err(|reason| Invalid::new("HTTP.ACMEDNS", reason))?;
    }
    let reason = match &spec.acme_eab {
        Some(binding) if !is_word(binding.key_id.as_bytes()) => "it needs the id of its key, without spaces",
        Some(binding) if !is_base64(&binding.secret) => {
            "its secret must be the authority's MAC key, in base64url"
        }
        _ => return Ok(()),
    };
    Err(Invalid::new("HTTP.ACMEEAB", reason))
}

fn check_provider<'p>(provider: &'p DnsProvider, seen: &mut BTreeSet<&'p str>) -> Result<(), String> {
    let DnsProvider { kind, server, key, algorithm, secret, resolver, wait, domains } = provider;
    for domain in domains {
        check_host_and_path(&Route { host: domain.clone(), ..Route::default() })?;
        if is_private_name(domain) {
            return Err(format!("the swarm's own authority certifies {domain}, so it needs no DNS provider"));
        } else if !seen.insert(domain) {
            return Err(format!("the domain {domain} is given twice: remove one"));
        }
    }
    let is_url = ["https://", "http://"]
        .iter()
        .filter_map(|scheme| server.strip_prefix(scheme))
        .any(|rest| is_word(rest.as_bytes()) && !rest.contains(['@', '?', '#']) && !rest.starts_with('/'));
    let is_key_name =
        key.trim_end_matches('.').split('.').all(|label| label.len() < 64 && is_word(label.as_bytes()));
    let reason = match kind {
        _ if domains.is_empty() => "it needs a domain, like example.com or *.example.com",
        _ if !resolver.is_empty() && !is_server(resolver) => {
            "its resolver must be a host with an optional port"
        }
        _ if wait.is_some_and(|wait| wait > WAIT_MAX) => "it can wait for at most 1h",
        DnsProviderKind::Rfc2136 if !is_server(server) => {
            "it needs a server, like ns1.example.com or 192.0.2.1:53"
        }
        DnsProviderKind::Rfc2136 if !is_key_name => "it needs the name of its TSIG key",
        DnsProviderKind::Rfc2136 if !is_base64(secret) => "its secret must be the TSIG key alone, in base64",
        DnsProviderKind::Rfc2136 => match algorithm.as_str() {
            "" | "hmac-sha256" | "hmac-sha384" | "hmac-sha512" => return Ok(()),
            _ => "its algorithm must be hmac-sha256, hmac-sha384 or hmac-sha512",
        },
        _ if !algorithm.is_empty() => "only rfc2136 has an algorithm",
        DnsProviderKind::Cloudflare if !key.is_empty() => {
            "it takes an API token as its secret, and no key or user"
        }
        DnsProviderKind::Cloudflare if !is_word(&secret.0) => "its secret must be an API token",
        DnsProviderKind::Cloudflare if server.is_empty() => return Ok(()),
        _ if !is_url => "it needs a URL like https://dns.example.com/acme, without a password or query",
        DnsProviderKind::Hook if key.is_empty() != secret.0.is_empty() => {
            "it needs a user and a secret, or neither"
        }
        _ => return Ok(()),
    };
    Err(format!("provider {}: {reason}", kind.word()))
}

fn is_server(text: &str) -> bool {
    let (host, port) = text.split_once(':').unwrap_or((text, "53"));
    let place = Route { host: host.to_ascii_lowercase(), ..Route::default() };
    text.parse::<IpAddr>().is_ok()
        || text.parse::<SocketAddr>().is_ok()
        || (port.parse::<u16>().is_ok() && !host.starts_with('*') && check_host_and_path(&place).is_ok())
}

fn is_word(bytes: &[u8]) -> bool {
    !bytes.is_empty() && bytes.iter().all(u8::is_ascii_graphic)
}

/// In either alphabet, with or without padding.
fn is_base64(secret: &Content) -> bool {
    let text = String::from_utf8_lossy(&secret.0);
    let digits = text.trim_end_matches('=');
    digits.len() > 1
        && digits.len() % 4 != 1
        && digits.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/-_".contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_provider_that_cannot_work_is_refused_without_showing_its_secret() {
        let checked = |change: fn(&mut DnsProvider)| {
            let mut provider = DnsProvider {
                domains: vec!["*.example.com".into()],
                server: "ns1.example.com:5353".into(),
                key: "skep.".into(),
                secret: Content(b"aHVzaA==".into()),
                ..DnsProvider::default()
            };
            change(&mut provider);
            let spec = ClusterSpec { acme_dns: vec![provider], ..ClusterSpec::default() };
            validate_acme(&spec).err().map(|error| error.to_string()).unwrap_or_default()
        };
        assert_eq!([checked(|_| {}), checked(|it| it.server = "2001:db8::1".into())], ["", ""]);
        for (error, wanted) in [
            (checked(|it| it.domains.clear()), "needs a domain"),
            (checked(|it| it.domains.push("*.example.com".into())), "twice"),
            (checked(|it| it.domains.push("a.internal".into())), "own authority"),
            (checked(|it| it.key.clear()), "name of its TSIG key"),
            (checked(|it| it.secret.0 = b"secret \"hush\";".into()), "in base64"),
            (checked(|it| it.algorithm = "hmac-md5".into()), "hmac-sha256"),
            (checked(|it| it.kind = DnsProviderKind::Cloudflare), "no key"),
            (checked(|it| (it.kind, it.server) = (DnsProviderKind::Hook, "https://a:hush@b".into())), "URL"),
        ] {
            assert!(error.contains(wanted) && !error.contains("hush"), "{wanted}: {error}");
        }
    }
}
