//! Pauses routes, renews their certificates, and promotes canaries.

use skep_identity::web;
use skep_model::{
    CanaryState, Certificate, CertificateRequest, Change, ClusterSpec, Content, Route, SecretReference,
    Service, ServiceSpec, Timestamp, Transaction, host_matches, route_users,
};
use skep_store::View;

use super::{ControlApi, ControlError};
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
                let (service, routes) = find(view, reference)?;
                let mut paused_routes = service.paused_routes.clone();
                paused_routes.retain(|name| routes.iter().all(|route| route.name() != *name));
                paused_routes.extend(routes.iter().filter(|_| pause).map(|route| route.name()));
                let changes = vec![Change::Update(Service { paused_routes, ..service.clone() }.into())];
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
                let known = view
                    .certificate(name)
                    .zip(issuer_for(view, name))
                    .filter(|_| view.needs_certificate(&host));
                let (known, server) = known.ok_or_else(|| {
                    ControlError::NotFound(format!(
                        "the swarm orders no certificate for '{host}': see skep route ls"
                    ))
                })?;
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
    let mut update =
        service.update.as_deref().filter(|update| update.is_trial())?.with_canary(verdict, why.into());
    update.held = false;
    let next = Service { update: Some(Box::new(update)), ..service.clone() };
    Some(Transaction { changes: vec![Change::Update(next.into())] })
}

fn find<'v>(view: &'v View, reference: &str) -> Result<(&'v Service, Vec<&'v Route>), ControlError> {
    let wanted = Route::at(reference).unwrap_or_default();
    let by_url = view.routes_of(&wanted.host).into_iter().find(|(_, route)| route.path == wanted.path);
    let by_service = || {
        view.find_service(reference).ok().map(|service| (&**service, service.spec.routes.iter().collect()))
    };
    let found = by_url.map(|(service, route)| (&**service, vec![route])).or_else(by_service);
    let unknown = || {
        ControlError::NotFound(format!(
            "no such route, or service with routes: {reference}; see skep route ls"
        ))
    };
    found.filter(|(_, routes)| !routes.is_empty()).ok_or_else(unknown)
}

/// Checks that a swarm with these settings can get the certificates of a spec's routes.
pub(super) fn check_wildcards(settings: &ClusterSpec, spec: &ServiceSpec) -> Result<(), ControlError> {
    let mut ordered = spec.routes.iter().filter(|route| !route.plain && route.certificate.is_none());
    ordered.find(|route| !settings.can_certify(&route.host)).map_or(Ok(()), |Route { host, .. }| {
Err(ControlError::Precondition(format!(
"service {} needs a wildcard certificate for {host}, which takes DNS-01: name its domain in skep swarm update --acme-dns, give the route a 'certificate', or list the names", spec.name
)))
})
}

/// Checks the secrets of a spec's routes, as far as `content` knows them.
pub(super) fn check_secrets<'c>(
    spec: &ServiceSpec,
    content: impl Fn(&SecretReference) -> Option<&'c Content>,
) -> Result<(), ControlError> {
    for route in &spec.routes {
        let check = |secret: &Option<SecretReference>,
                     what: &str,
                     check: &dyn Fn(&[u8]) -> Result<(), String>| {
            let Some((secret, content)) = secret.as_ref().and_then(|secret| Some((secret, content(secret)?)))
            else {
                return Ok(());
            };
            let wrong =
                |reason| format!("secret {} cannot be the {what} of {}: {reason}", secret.name, route.url());
            check(&content.0).map_err(|reason| ControlError::Precondition(wrong(reason)))
        };
        check(&route.basic_auth, "basic_auth", &|text| {
            route_users(&String::from_utf8_lossy(text)).map(drop)
        })?;
        check(&route.certificate, "certificate", &|bundle| match web::read(bundle)?.names {
            names if names.iter().any(|name| host_matches(name, &route.host)) => Ok(()),
            names => Err(format!("its subjectAltName has other DNS names: [{}]", names.join(", "))),
        })?;
    }
    Ok(())
}
