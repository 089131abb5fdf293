//! Name lookup for the HTTP client.

use ipnet::IpNet;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use thiserror::Error;

/// Looks up host names like the rest of the program, but with an error type that can be recognized.
#[derive(Debug)]
pub(super) struct Resolver {
    /// The registry's host name.
    pub(super) registry: String,
    /// The only addresses at which an insecure registry is reached. Otherwise, one forged address in an insecure range
    /// would turn off TLS for all others, and for later answers.
    pub(super) ranges: Option<Vec<IpNet>>,
}

/// A host name has no address.
#[derive(Debug, Error)]
#[error("{host} has no address: {source}")]
pub(super) struct NoAddress {
    host: String,
    #[source]
    source: std::io::Error,
}

impl NoAddress {
    pub(super) fn new(host: String, source: std::io::Error) -> Self {
        Self { host, source }
    }
}

impl Resolve for Resolver {
    fn resolve(&self, name: Name) -> Resolving {
        let ranges = self.ranges.clone().filter(|_| name.as_str() == self.registry);
        Box::pin(async move {
            let host = name.as_str().to_owned();
            let found = tokio::net::lookup_host((host.as_str(), 0)).await.map(Iterator::collect::<Vec<_>>);
            let mut found = found.map_err(|source| NoAddress::new(host.clone(), source))?;
            if let Some(ranges) = ranges {
                found.retain(|address| ranges.iter().any(|range| range.contains(&address.ip())));
                if found.is_empty() {
                    let source = std::io::Error::other("it has left the ranges of insecure-registries");
                    return Err(NoAddress::new(host, source).into());
                }
            }
            Ok(Box::new(found.into_iter()) as Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_insecure_registry_is_reached_only_within_its_ranges() {
        let found = async |registry: &str, range: &str| {
            let resolver = Resolver { registry: registry.into(), ranges: Some(vec![range.parse().unwrap()]) };
            resolver.resolve("localhost".parse().unwrap()).await.ok()
        };
        assert!(found("localhost", "127.0.0.0/8").await.unwrap().all(|address| address.is_ipv4()));
        assert!(found("localhost", "192.0.2.0/24").await.is_none());
        assert!(found("other", "192.0.2.0/24").await.is_some(), "proxies and storage may be anywhere");
    }
}
