//! Pauses routes, renews their certificates, and promotes canaries.

use std::collections::BTreeMap;

use skep_identity::web;
use skep_intent::services::end_trial;
use skep_model::{
    CanaryState, Certificate, CertificateRequest, Change, Route, Service, Timestamp, Transaction,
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
                Ok((Transaction { changes: vec![promoted.ok_or_else(none)?] }, name))
            })
            .await
    }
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
