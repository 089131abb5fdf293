//! Finds a request's route, and checks whether the client may use it.

use std::sync::Arc;

use http::{HeaderValue, StatusCode, header};

use super::visit::RequestContext;
use super::{LocalResponse, fields};
use crate::routing::{Admission, ReadyRoute, Routing, path};

/// RFC 8555, 8.3.
const CHALLENGES: &str = "/.well-known/acme-challenge/";

impl RequestContext<'_> {
    pub(super) fn find_route(&self) -> Result<Arc<ReadyRoute>, LocalResponse> {
        let routing = self.peer.thread.routing.borrow();
        let (host, path) = (&self.request.host, self.request.path());
        if let Some(proof) = path.strip_prefix(CHALLENGES).and_then(|token| routing.challenges.get(token)) {
            return Err(LocalResponse::exactly(StatusCode::OK, proof.clone().into()));
        }
        let Some(route) = routing.route(host, path) else {
            return Err(LocalResponse::text(
                StatusCode::NOT_FOUND,
                &format!("no route for {host} with this path"),
            ));
        };
        if self.peer.tls_name.is_some() && !route.tls {
            return Err(LocalResponse::text(
                StatusCode::NOT_FOUND,
                "this route is served on plain HTTP only",
            ));
        }
        if self.is_misdirected(&routing) {
            let line = "this connection was opened for another host";
            return Err(LocalResponse::text(StatusCode::MISDIRECTED_REQUEST, line));
        }
        let other = path::lenient(path).and_then(|lenient| routing.route(host, &lenient));
        if other.is_some_and(|other| other.is_guarded() && !Arc::ptr_eq(other, route)) {
            return Err(LocalResponse::bad("the path could be read as that of another route"));
        }
        Ok(Arc::clone(route))
    }

    pub(super) fn check_client(&self, route: &ReadyRoute) -> Result<(), LocalResponse> {
        if route.tls && !self.is_secure() {
            let base = match self.peer.thread.shared.https_port {
                443 => format!("https://{}", self.request.host),
                port => format!("https://{}:{port}", self.request.host),
            };
            return Err(LocalResponse::redirect(&base, self.request.target()));
        }
        let client = self.client_address();
        if !route.allow.is_empty() && !route.allow.iter().any(|range| range.contains(&client)) {
            return Err(LocalResponse::text(
                StatusCode::FORBIDDEN,
                &format!("the address {client} is not allowed here"),
            ));
        }
        Ok(())
    }

    pub(super) async fn check_password(&self, route: &ReadyRoute) -> Result<(), LocalResponse> {
        let Some(users) = &route.users else { return Ok(()) };
        match users.admit(self.request.fields.get(header::AUTHORIZATION).map(HeaderValue::as_bytes)).await {
            Admission::Admitted => Ok(()),
            Admission::Refused => {
                let challenge = format!("Basic realm=\"{}\", charset=\"UTF-8\"", self.request.host);
                let answer = LocalResponse::text(
                    StatusCode::UNAUTHORIZED,
                    "a valid user name and password are needed",
                );
                Err(answer.with(header::WWW_AUTHENTICATE, &challenge))
            }
            Admission::Busy => {
                let answer = LocalResponse::text(
                    StatusCode::TOO_MANY_REQUESTS,
                    "too many passwords wait to be checked",
                );
                Err(answer.with(header::RETRY_AFTER, "1"))
            }
        }
    }

    /// Whether the client uses TLS, to this proxy or to a trusted one in front.
    pub(super) fn is_secure(&self) -> bool {
        let said = || self.request.fields.get(&fields::PROTO).is_some_and(|scheme| scheme == "https");
        self.peer.tls_name.is_some() || (self.forwarded.is_some() && said())
    }

    /// A connection may be used for all names that get the same certificate (RFC 9110, 15.5.20).
    fn is_misdirected(&self, routing: &Routing) -> bool {
        let Some(name) = self.peer.tls_name.as_deref().filter(|name| *name != self.request.host) else {
            return false;
        };
        let both = routing.certificate(name).zip(routing.certificate(&self.request.host));
        self.forwarded.is_none() && !both.is_some_and(|(shown, wanted)| Arc::ptr_eq(shown, wanted))
    }
}
