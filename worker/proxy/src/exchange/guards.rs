//! Finds a request's route, and checks whether the client may use it.

use std::sync::Arc;

use http::{HeaderValue, StatusCode, header};

use super::visit::RequestContext;
use super::{LocalResponse, fields};
use crate::limits;
use crate::routing::{Admission, ReadyRoute, Routing};

/// RFC 8555, 8.3.
const CHALLENGES: &str = "/.well-known/acme-challenge/";
/// What load balancers check, with any host or none.
const HEALTH: &str = "/.well-known/skep/health";

impl RequestContext<'_> {
    pub(super) fn find_route(&mut self) -> Result<Arc<ReadyRoute>, LocalResponse> {
        let routing = self.peer.thread.routing.borrow();
        let (host, path) = (&self.request.host, self.request.path());
        if let Some(proof) = path.strip_prefix(CHALLENGES).and_then(|token| routing.challenges.get(token)) {
            return Err(LocalResponse::exactly(StatusCode::OK, proof.clone().into()));
        }
        if path == HEALTH {
            return Err(self.health(&routing));
        } else if host.is_empty() {
            return Err(LocalResponse::bad("the request has no Host"));
        }
        let Some(route) = routing.route(host, path).filter(|route| !route.internal) else {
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
        if routing.is_ambiguous(host, path, route) {
            return Err(LocalResponse::bad("the path could be read as that of another route"));
        }
        // A service that approves requests has rules for paths of its own.
        let takes_dots = self.request.is_respelled() && route.auth.is_none() && routing.is_undivided(host);
        self.request.settle_path(&route.prefix, takes_dots);
        Ok(Arc::clone(route))
    }

    fn health(&self, routing: &Routing) -> LocalResponse {
        let is_alone = self.peer.thread.shared.daemon_heard.lock().elapsed() > limits::DAEMON_SILENCE;
        let answer = match routing
            .unhealthy
            .as_deref()
            .or(is_alone.then_some("the daemon of this node does not answer"))
        {
            Some(reason) => LocalResponse::text(StatusCode::SERVICE_UNAVAILABLE, reason),
            None => LocalResponse::text(StatusCode::OK, "ok"),
        };
        answer.with(header::CACHE_CONTROL, "no-store")
    }

    pub(super) fn check_client(&self, route: &ReadyRoute) -> Result<(), LocalResponse> {
        if route.tls && !self.is_secure() {
            let base = match self.peer.thread.shared.https_port {
                443 => format!("https://{}", self.request.host),
                port => format!("https://{}:{port}", self.request.host),
            };
            return Err(LocalResponse::redirect(
                StatusCode::PERMANENT_REDIRECT,
                &(base + &self.request.target().concat()),
            ));
        }
        self.admit(route)
    }

    /// The guards that go by the client's address.
    pub(super) fn admit(&self, route: &ReadyRoute) -> Result<(), LocalResponse> {
        let client = self.client_address();
        if !route.allow.is_empty() && !route.allow.iter().any(|range| range.contains(&client)) {
            return Err(LocalResponse::text(
                StatusCode::FORBIDDEN,
                &format!("the address {client} is not allowed here"),
            ));
        }
        let Some(rate) = &route.rate else { return Ok(()) };
        rate.admit(client, self.began.into()).map_err(|wait| {
            let answer = LocalResponse::text(StatusCode::TOO_MANY_REQUESTS, "too many requests");
            answer.with(header::RETRY_AFTER, &wait.as_secs_f64().ceil().to_string())
        })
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
        let Some(name) =
            self.peer.tls_name.as_deref().filter(|name| !name.is_empty() && *name != self.request.host)
        else {
            return false;
        };
        let both = routing.certificate(name).zip(routing.certificate(&self.request.host));
        self.forwarded.is_none() && !both.is_some_and(|(shown, wanted)| Arc::ptr_eq(shown, wanted))
    }
}
