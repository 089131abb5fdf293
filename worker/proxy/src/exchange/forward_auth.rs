//! Lets another route decide about a request. It gets a GET with the request's headers, and with its method and URL in
//! `X-Forwarded-*`, as Traefik and Caddy send it. An answer with 2xx lets the request pass; the client gets any other.

use std::fmt::Write;

use std::task::{Context, Poll};
use std::time::Duration;

use http::{HeaderValue, Method, StatusCode, header};

use super::answer::local_path;
use super::visit::{RequestContext, Stop};
use super::{BodyChunk, Broken, Client, Length, LocalResponse, Request, Response, Side, Source, fields};
use crate::routing::{ReadyAuth, ReadyRoute, RouteAction};
use crate::{Forward, limits};

/// Takes the client's place, and keeps the service's response.
struct Verdict<'a> {
    client: &'a mut dyn Client,
    head: Option<Response>,
    body: Vec<u8>,
}

impl RequestContext<'_> {
    pub(super) async fn ask_for_approval(
        &mut self,
        route: &ReadyRoute,
        auth: &ReadyAuth,
    ) -> Result<(), Stop> {
        let timeout =
            if let RouteAction::Forward(forward) = &route.action { forward.response_timeout } else { None };
        fields::remove_if(&mut self.request.fields, |name| fields::is_among(name, &auth.headers));
        let (head, body) = self.ask(self.question(auth)?, timeout).await.map_err(|stop| match stop {
            Stop::Answer(answer) => answer.blaming("forward_auth").into(),
            Stop::Abort => Stop::Abort,
        })?;
        if head.status.is_success() {
            for (name, value) in head.fields.iter().filter(|(name, _)| auth.headers.contains(name)) {
                self.request.fields.append(name, value.clone());
            }
            // A service renews its sessions so.
            self.cookies.extend(head.fields.get_all(header::SET_COOKIE).iter().cloned());
            return Ok(());
        }
        let sign_in = auth.settings.sign_in.as_ref().filter(|_| head.status == StatusCode::UNAUTHORIZED);
        let answer = match sign_in.filter(|_| self.is_navigation()) {
            Some(url) => LocalResponse::redirect(StatusCode::FOUND, &self.with_way_back(url)),
            None => LocalResponse::relayed(head, body.into()),
        };
        Err(answer.with(header::CACHE_CONTROL, "no-store").into())
    }

    /// Nothing that the client wrote, not even through a trusted proxy, says which request is meant.
    fn question(&self, auth: &ReadyAuth) -> Result<Request, LocalResponse> {
        let (request, mut fields) = (&self.request, self.request.fields.clone());
        fields::remove_if(&mut fields, |name| {
            let original =
                [&b"x-original-url"[..], b"x-original-uri", b"x-original-method", b"x-auth-request-redirect"];
            fields::tells_origin(name)
                || name == header::EXPECT
                || original.iter().any(|it| fields::alike(it, name.as_ref()))
        });
        let (client, target) = (self.client_address().to_string(), request.normal_target());
        // The port is left out, as the client can write any, and so pass a service's rule for the name.
        let url = format!("{}://{}{target}", self.scheme(), request.host);
        for (name, value) in [
            ("x-forwarded-method", request.method.as_str()),
            ("x-forwarded-proto", self.scheme()),
            ("x-forwarded-host", &request.host),
            ("x-forwarded-uri", &target),
            ("x-forwarded-for", &client),
            ("x-real-ip", &client),
            ("x-original-method", request.method.as_str()),
            ("x-original-url", &url),
        ] {
            let value = HeaderValue::from_bytes(value.as_bytes())
                .map_err(|_| LocalResponse::bad("the path is not valid"))?;
            fields.insert(name, value);
        }
        let (line, settings) = ((Method::GET, http::Version::HTTP_2), &auth.settings);
        Request::new(line, Some(&settings.host), &settings.target, fields, Length::Absent)
    }

    /// The route that is asked serves only what its own clients could get, unless it is internal.
    async fn ask(
        &mut self,
        mut question: Request,
        timeout: Option<Duration>,
    ) -> Result<(Response, Vec<u8>), Stop> {
        let unavailable = |line: &str| LocalResponse::text(StatusCode::SERVICE_UNAVAILABLE, line);
        let route = self.peer.thread.routing.borrow().asked_route(&question.host, question.path()).cloned();
        let route = route.ok_or_else(|| unavailable("its URL has no route"))?;
        let RouteAction::Forward(forward) = &route.action else {
            return Err(unavailable("its route is paused, or leads to no task").into());
        };
        if route.asks_for_credentials() {
            return Err(unavailable("its route has a basic_auth or forward_auth of its own").into());
        }
        self.admit(&route)?;
        let forward = &Forward { response_timeout: timeout.or(forward.response_timeout), ..forward.clone() };
        let mut verdict = Verdict { client: self.client, head: None, body: Vec::new() };
        let mut visit =
            RequestContext::new(self.peer, &mut verdict, &mut question, self.timer.as_mut(), self.forwarded);
        match visit.forward(&route, forward).await {
            Ok(()) => Ok((verdict.head.ok_or(Stop::Abort)?, verdict.body)),
            Err(Stop::Abort) if verdict.head.is_some() => {
                Err(LocalResponse::text(StatusCode::BAD_GATEWAY, "its response is cut off or too large")
                    .into())
            }
            Err(stop) => Err(stop),
        }
    }

    /// Scripts cannot follow a redirect to a page for signing in, and need the 401.
    fn is_navigation(&self) -> bool {
        let Request { method, fields, upgrade, .. } = &*self.request;
        let takes_pages = |types: &HeaderValue| {
            [&b"text/html"[..], b"*/*"].iter().any(|first| types.as_bytes().starts_with(first))
        };
        matches!(*method, Method::GET | Method::HEAD)
            && upgrade.is_none()
            && fields.get(header::ACCEPT).is_none_or(takes_pages)
            && fields.get("sec-fetch-mode").is_none_or(|mode| mode == "navigate")
    }

    /// Adds the parameter `rd`. On the same host it is only a path, which oauth2-proxy accepts without a list of domains.
    fn with_way_back(&self, url: &str) -> String {
        let back =
            if url.starts_with('/') { local_path(&self.request.target().concat()) } else { self.url() };
        let mut url = format!("{url}{}rd=", if url.contains('?') { '&' } else { '?' });
        for byte in back.bytes() {
            let is_plain = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
            let _ = if is_plain { url.write_char(byte.into()) } else { write!(url, "%{byte:02X}") };
        }
        url
    }
}

impl Client for Verdict<'_> {
    fn side(&mut self) -> &mut dyn Side {
        self
    }

    fn inform(&mut self, _: Response) {}

    fn respond(&mut self, response: Response) -> Result<(), Broken> {
        self.head = Some(response);
        Ok(())
    }

    fn poll_gone(&mut self, context: &mut Context<'_>) -> Poll<()> {
        self.client.poll_gone(context)
    }
}

impl Source for Verdict<'_> {
    fn poll_piece(&mut self, _: &mut Context<'_>) -> Poll<Result<BodyChunk, Broken>> {
        Poll::Ready(Ok(BodyChunk::Last(bytes::Bytes::new())))
    }
}

impl Side for Verdict<'_> {
    fn poll_room(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Broken>> {
        Poll::Ready(Ok(()))
    }

    fn push(&mut self, piece: BodyChunk) -> Result<(), Broken> {
        if let BodyChunk::More(bytes) | BodyChunk::Last(bytes) = piece {
            self.body.extend_from_slice(&bytes);
        }
        if self.body.len() > limits::REFUSAL_BYTES { Err(Broken::Closed) } else { Ok(()) }
    }

    fn poll_flush(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Broken>> {
        Poll::Ready(Ok(()))
    }
}
