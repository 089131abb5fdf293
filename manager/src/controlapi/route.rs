//! Pauses routes, renews their certificates, and promotes canaries.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_identity::web;
use skep_model::{
    CanaryState, Certificate, CertificateRequest, Change, ClusterSpec, Content, Route, SecretReference,
    Service, ServiceSpec, Timestamp, Transaction, host_matches, route_users,
};
use skep_store::View;

use super::{ControlApi, ControlError};

/// A certificate that was just made may come from a machine whose clock is a little ahead.
const ISSUER_CLOCK_AHEAD_MAX: Duration = Duration::from_secs(300);
use crate::routes::{Rank, certified_name, issuer_for, web_root};

impl ControlApi {
    /// Makes routes serve their maintenance page, or their tasks again. `reference` is a route's URL, or a service with
    /// all its routes. Returns their URLs.
    ///
    /// # Errors
    /// If it names no route.
    pub async fn pause_routes(&self, reference: &str, pause: bool) -> Result<Vec<String>, ControlError> {
        self.writer
            .change(|view| {
                let routes = find_routes(view, reference)?;
                // While a route moves to another service, both have it.
                let mut owners = BTreeMap::new();
                for route in &routes {
                    for (owner, served) in view.routes_of(&route.host) {
                        if served.path != route.path {
                            continue;
                        }
                        let next = owners.entry(owner.id).or_insert_with(|| Service::clone(owner));
                        next.paused_routes.retain(|name| *name != route.name());
                        if pause {
                            next.paused_routes.push(route.name());
                        }
                    }
                }
                let changes = owners.into_values().map(|owner| Change::Update(owner.into())).collect();
                Ok((Transaction { changes }, routes.iter().map(|route| route.url()).collect()))
            })
            .await
    }

    /// Has the certificate of a host ordered now, whatever its back-off or time of renewal.
    ///
    /// # Errors
    /// If the swarm gets none for it.
    pub async fn renew_certificate(&self, url: &str) -> Result<String, ControlError> {
        let host = Route::at(url).map_err(ControlError::NotFound)?.host;
        self.writer
            .change(|view| {
                let name = certified_name(view, &host);
                let (known, server) = match (view.certificate(name), issuer_for(view, name)) {
                    (Some(known), Some(server)) if view.needs_certificate(&host) => (known, server),
                    _ => {
                        let text = format!("the swarm orders no certificate for '{host}': see skep route ls");
                        return Err(ControlError::NotFound(text));
                    }
                };
                let is_trusted = Rank::of(known) > Rank::Staging && known.expires_at > self.env.now();
                if is_trusted && Rank::of_issuer(&server) == Rank::Staging {
                    return Err(ControlError::Precondition(format!(
                        "a staging server would replace the valid certificate of {host} with one that no client trusts: try it with a new name"
                    )));
                }
                let mut next = Certificate::clone(known);
                if next.request.server != server {
                    next.request = CertificateRequest { server, ..CertificateRequest::default() };
                }
                next.request.retry_at = Timestamp::NEVER;
                // An order without a URL is placed at once.
                next.request.order.get_or_insert_default();
                Ok((Transaction { changes: vec![Change::Update(next.into())] }, host.clone()))
            })
            .await
    }

    /// The root certificate of the swarm's authority for private names, in PEM.
    ///
    /// # Errors
    /// If there is none yet, and it cannot be stored.
    pub async fn route_authority(&self) -> Result<String, ControlError> {
        let (_, bundle) = web_root(&self.env, &self.writer.unchecked, "internal")
            .await
            .map_err(ControlError::Precondition)?;
        Ok(web::chain(&bundle).to_owned())
    }

    /// Ends the trial of a service's canary, so that the update goes on. Returns the service's name.
    ///
    /// # Errors
    /// If it has none.
    pub async fn promote_canary(&self, reference: &str) -> Result<String, ControlError> {
        self.writer
            .change(|view| {
                let service = view.find_service(reference)?;
                let name = service.spec.name.clone();
                let promoted = end_trial(service, CanaryState::Promoted, "a user promoted the canary");
                let none = || ControlError::Precondition(format!("service {name} has no canary to promote"));
                Ok((promoted.ok_or_else(none)?, name))
            })
            .await
    }
}

/// Fails a service's canary, if it has one. The updater rolls it back, so the caller changes no spec.
pub(super) fn reject_canary(service: &Service) -> Option<Transaction> {
    end_trial(service, CanaryState::Failed, "a user rejected the canary")
}

fn end_trial(service: &Service, verdict: CanaryState, why: &str) -> Option<Transaction> {
    let trial = service.update.as_deref().filter(|update| update.is_trial())?;
    let mut update = trial.with_canary(verdict, why.into());
    update.held = false;
    let next = Service { update: Some(Box::new(update)), ..service.clone() };
    Some(Transaction { changes: vec![Change::Update(next.into())] })
}

/// The route with this URL, or else all routes of the service with this name or id.
fn find_routes<'v>(view: &'v View, reference: &str) -> Result<Vec<&'v Route>, ControlError> {
    let wanted = Route::at(reference).unwrap_or_default();
    let by_url = view.routes_of(&wanted.host).into_iter().find(|(_, route)| route.path == wanted.path);
    if let Some((_, route)) = by_url {
        return Ok(vec![route]);
    }
    if let Ok(service) = view.find_service(reference)
        && service.routes().next().is_some()
    {
        return Ok(service.routes().collect());
    }
    Err(ControlError::NotFound(format!(
        "no such route, or service with routes: {reference}; see skep route ls"
    )))
}

/// Checks that a swarm with these settings can get the certificates of a spec's routes.
pub(super) fn check_wildcards(settings: &ClusterSpec, spec: &ServiceSpec) -> Result<(), ControlError> {
    let mut ordered = spec.routes.iter().filter(|route| !route.plain && route.certificate.is_none());
    let Some(Route { host, .. }) = ordered.find(|route| !settings.can_certify(&route.host)) else {
        return Ok(());
    };
    Err(ControlError::Precondition(format!(
        "service {} needs a wildcard certificate for {host}, which takes DNS-01: name its domain in skep swarm update --acme-dns, give the route a 'certificate', or list the names",
        spec.name
    )))
}

/// Refuses new content for a route's certificate that is not valid now. No rollback would bring the old one back.
pub(super) fn refuse_invalid_certificates<'c>(
    spec: &ServiceSpec,
    new_content: impl Fn(&SecretReference) -> Option<&'c Content>,
    now: Timestamp,
) -> Result<(), ControlError> {
    for route in &spec.routes {
        if let Some(secret) = &route.certificate
            && let Some(content) = new_content(secret)
            && let Ok(leaf) = web::read(&content.0)
            && let Some(reason) = why_invalid(&leaf, now)
        {
            return Err(ControlError::Precondition(format!(
                "secret {} cannot be the certificate of {}: {reason}",
                secret.name,
                route.url()
            )));
        }
    }
    Ok(())
}

fn why_invalid(leaf: &web::Leaf, now: Timestamp) -> Option<&'static str> {
    if leaf.expires_at <= now {
        Some("it has expired")
    } else if leaf.valid_from > now.plus(ISSUER_CLOCK_AHEAD_MAX) {
        Some("it is not valid yet")
    } else {
        None
    }
}

/// Checks the secrets of a spec's routes, as far as `content` knows them.
pub(super) fn check_secrets<'c>(
    spec: &ServiceSpec,
    content: impl Fn(&SecretReference) -> Option<&'c Content>,
) -> Result<(), ControlError> {
    for route in &spec.routes {
        let unfit = |secret: &SecretReference, what: &str, reason: String| {
            let text = format!("secret {} cannot be the {what} of {}: {reason}", secret.name, route.url());
            ControlError::Precondition(text)
        };
        if let Some(secret) = &route.basic_auth
            && let Some(users) = content(secret)
        {
            route_users(&String::from_utf8_lossy(&users.0))
                .map_err(|reason| unfit(secret, "basic_auth", reason))?;
        }
        if let Some(secret) = &route.certificate
            && let Some(bundle) = content(secret)
        {
            check_certifies(bundle, &route.host).map_err(|reason| unfit(secret, "certificate", reason))?;
        }
    }
    Ok(())
}

fn check_certifies(bundle: &Content, host: &str) -> Result<(), String> {
    let names = web::read(&bundle.0)?.names;
    if names.iter().any(|name| host_matches(name, host)) {
        return Ok(());
    }
    Err(format!("its subjectAltName has other DNS names: [{}]", names.join(", ")))
}

#[cfg(test)]
mod tests {
    use skep_model::{ClusterId, FileTarget};

    use super::*;

    #[test]
    fn a_certificate_is_accepted_only_while_it_is_valid() {
        let day = |number: u32| Timestamp::from_nanos(0).plus(Duration::from_hours(24) * (20_000 + number));
        let cluster = ClusterId::new(1);
        let root = web::new_root(cluster, "", day(0)).unwrap();
        let bundle = Content(web::issue(cluster, &root, "shop.internal", day(10)).unwrap().into_bytes());
        let file = FileTarget { path: "tls".into(), uid: "0".into(), gid: "0".into(), mode: 0o444 };
        let certificate = Some(SecretReference { id: None, name: "tls".into(), version: 0, file });
        let routes = vec![Route { certificate, ..Route::at("shop.internal").unwrap() }];
        let spec = ServiceSpec { routes, ..ServiceSpec::default() };
        let check = |number| refuse_invalid_certificates(&spec, |_| Some(&bundle), day(number));
        assert!(check(5).unwrap_err().to_string().ends_with("it is not valid yet"));
        check(10).unwrap();
        assert!(check(2_000).unwrap_err().to_string().ends_with("it has expired"));
    }
}
