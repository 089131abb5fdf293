//! Where the next certificate of a name comes from, and which one serves until then.
//!
//! A stored certificate serves until it expires, or a better one is in hand. No change of a setting or a route takes it
//! away. A route's own is copied, so that it can outlast the route's `certificate` key.

use std::sync::Arc;

use skep_model::{Certificate, Route, SecretReference, Timestamp, host_matches};
use skep_store::View;

/// How the issuer of a copy begins.
const SECRET: &str = "secret ";

/// How good the certificates of an issuer are, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    Missing,
    /// No client trusts them.
    Staging,
    /// From a secret. Nothing renews them.
    Copy,
    Swarm,
    Acme,
}

impl Rank {
    pub(crate) fn of_issuer(issuer: &str) -> Self {
        match issuer {
            "" => Self::Swarm,
            _ if issuer.starts_with(SECRET) => Self::Copy,
            _ if issuer.contains("staging") || issuer.contains(".test-api.pki.goog") => Self::Staging,
            _ => Self::Acme,
        }
    }

    pub(crate) fn of(certificate: &Certificate) -> Self {
        if certificate.bundle.0.is_empty() { Self::Missing } else { Self::of_issuer(&certificate.issuer) }
    }

    pub(super) fn is_ordered(self) -> bool {
        matches!(self, Self::Staging | Self::Acme)
    }
}

/// The name of the certificate that the swarm gets for a host.
pub(crate) fn certified_name<'v>(view: &'v View, host: &'v str) -> &'v str {
    view.cluster().map_or(host, |cluster| cluster.spec.certified_name(host))
}

/// The secret with a host's own certificate.
pub(crate) fn own_secret<'v>(view: &'v View, host: &str) -> Option<&'v SecretReference> {
    view.routes_of(host).into_iter().find_map(|(_, route)| route.certificate.as_ref())
}

/// The issuer of the next certificate of this name, as [`Certificate::issuer`] has it; none if no route wants one.
pub(crate) fn issuer_for(view: &View, name: &str) -> Option<String> {
    let spec = &view.cluster()?.spec;
    let wants =
        |route: &Route| spec.certified_name(&route.host) == name && view.needs_certificate(&route.host);
    if covers_any(view, name, wants) {
        return Some(if spec.uses_own_authority(name) { "" } else { spec.acme_server() }.to_owned());
    }
    own_secret(view, name).map(|secret| format!("{SECRET}{}", secret.name))
}

/// The best stored certificate for a host. A stack's own wildcard never stands in for the names of others.
pub(crate) fn serving<'v>(view: &'v View, host: &str) -> Option<&'v Arc<Certificate>> {
    let wildcard = host.split_once('.').and_then(|(_, parent)| view.certificate(&format!("*.{parent}")));
    let all = wildcard.filter(|it| Rank::of(it) != Rank::Copy).into_iter().chain(view.certificate(host));
    all.filter(|it| Rank::of(it) != Rank::Missing).max_by_key(|it| (Rank::of(it), it.expires_at))
}

/// When a certificate that no route wants renewed is removed. One that was ordered is kept for a route that comes back,
/// because authorities limit how often they issue the same one.
pub(super) fn kept_until(view: &View, certificate: &Certificate) -> Timestamp {
    let is_kept =
        Rank::of(certificate).is_ordered() || covers_any(view, &certificate.name, |route| !route.plain);
    if is_kept { certificate.expires_at } else { Timestamp::NEVER }
}

fn covers_any(view: &View, name: &str, counts: impl Fn(&Route) -> bool) -> bool {
    view.routes_of(name).into_iter().any(|(_, route)| counts(route))
        || (name.starts_with('*')
            && view.routes().any(|(_, route)| host_matches(name, &route.host) && counts(route)))
}
