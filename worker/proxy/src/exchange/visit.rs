//! A request from its head to its line in the access log.

use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::Poll;

use http::{HeaderMap, HeaderValue, Method, StatusCode, Version, header};
use tokio::time::{Instant, Sleep};

use super::buffer::BufferedBody;
use super::{BodyChunk, Broken, Client, LocalResponse, Peer, Request, fields};
use crate::limits;
use crate::process::Line;
use crate::routing::{ReadyRoute, RouteAction};
use crate::stats::CLIENT_LEFT;

pub(super) struct RequestContext<'a> {
    pub(super) peer: &'a Peer,
    pub(super) client: &'a mut dyn Client,
    pub(super) timer: Pin<&'a mut Sleep>,
    pub(super) request: &'a mut Request,
    /// The client's address, if the peer is a trusted proxy.
    pub(super) forwarded: Option<IpAddr>,
    pub(super) began: Instant,
    /// Set when the request is counted.
    pub(super) status: Option<u16>,
    /// The address and version of the task that was tried last.
    pub(super) task: Option<(IpAddr, u64)>,
    pub(super) sent_bytes: u64,
    /// The request's body, if it was read ahead.
    pub(super) buffered: Option<Box<BufferedBody>>,
    /// For the response, from the service that has approved the request.
    pub(super) cookies: Vec<HeaderValue>,
}

/// Why a request does not end with a task's response.
pub(super) enum Stop {
    Answer(LocalResponse),
    /// The client has left, or has a part of a response. Its connection or stream must be aborted.
    Abort,
}

impl Stop {
    /// What follows if a request's body cannot be read.
    pub(super) fn of_upload(broken: Broken) -> Self {
        match broken {
            Broken::Malformed(what) => LocalResponse::bad(&format!("the body is malformed: {what}")).into(),
            _ => Self::Abort,
        }
    }
}

impl From<LocalResponse> for Stop {
    fn from(answer: LocalResponse) -> Self {
        Self::Answer(answer)
    }
}

/// Fails if the client has not got a whole response.
pub(crate) async fn serve(
    peer: &Peer,
    client: &mut dyn Client,
    request: &mut Request,
    timer: Pin<&mut Sleep>,
) -> Result<(), Broken> {
    let forwarded = {
        let routing = peer.thread.routing.borrow();
        routing
            .trusts(peer.address)
            .then(|| fields::forwarded_client(&request.fields, peer.address, &routing))
    };
    let mut visit = RequestContext::new(peer, client, request, timer, forwarded);
    let route = match visit.find_route() {
        Ok(route) => route,
        Err(answer) => return visit.answer(answer, None).await,
    };
    let outcome = match visit.follow(&route).await {
        Ok(()) => Ok(()),
        Err(Stop::Answer(answer)) => visit.answer(answer, Some(&route)).await,
        Err(Stop::Abort) => Err(Broken::Closed),
    };
    if route.access_log {
        visit.log(&route);
    }
    outcome
}

/// Answers a request that could not be read.
pub(crate) async fn refuse(
    peer: &Peer,
    client: &mut dyn Client,
    answer: LocalResponse,
    head_only: bool,
    timer: Pin<&mut Sleep>,
) -> Result<(), Broken> {
    peer.thread.shared.unrouted.fetch_add(1, Relaxed);
    send(client, answer.into_parts(head_only), timer).await
}

impl<'a> RequestContext<'a> {
    pub(super) fn new(
        peer: &'a Peer,
        client: &'a mut dyn Client,
        request: &'a mut Request,
        timer: Pin<&'a mut Sleep>,
        forwarded: Option<IpAddr>,
    ) -> Self {
        Self {
            peer,
            client,
            timer,
            request,
            forwarded,
            began: Instant::now(),
            status: None,
            task: None,
            sent_bytes: 0,
            buffered: None,
            cookies: Vec::new(),
        }
    }

    pub(super) fn scheme(&self) -> &'static str {
        if self.is_secure() { "https" } else { "http" }
    }

    /// The URL that the client has asked for. The host is in lower case, and has no port.
    pub(super) fn url(&self) -> String {
        format!("{}://{}{}", self.scheme(), self.request.host, self.request.target().concat())
    }

    pub(super) fn client_address(&self) -> IpAddr {
        self.forwarded.unwrap_or(self.peer.address)
    }

    /// Counts the request, once.
    pub(super) fn count(&mut self, route: &ReadyRoute, status: u16) {
        if self.status.is_none() {
            self.status = Some(status);
            route.counters.answered(self.task.map(|(_, version)| version), status, self.began.elapsed());
        }
    }

    pub(super) fn count_stop(&mut self, route: &ReadyRoute, stop: &Stop) {
        self.count(route, if let Stop::Answer(answer) = stop { answer.status.as_u16() } else { CLIENT_LEFT });
    }

    async fn follow(&mut self, route: &Arc<ReadyRoute>) -> Result<(), Stop> {
        self.check_client(route)?;
        fields::add_origin(self.request, self.peer, self.forwarded);
        if route.users.is_some() {
            Box::pin(self.check_password(route)).await?;
        }
        if let Some(auth) = &route.auth {
            Box::pin(self.ask_for_approval(route, auth)).await?;
        }
        self.check_patterns(route)?;
        let unavailable = StatusCode::SERVICE_UNAVAILABLE;
        let answer = match &route.action {
            RouteAction::Forward(forward) => {
                self.count_hop()?;
                if forward.buffer && !self.request.length.is_empty() {
                    Box::pin(self.buffer(forward)).await?;
                }
                return self.forward(route, forward).await;
            }
            RouteAction::Redirect { url, strip_prefix, status } => {
                self.request.stripped = if *strip_prefix { route.prefix.len() } else { 0 };
                // The URL may name a page, which must not gain a slash.
                let [slash, rest] = self.request.target();
                let slash = if url.split('/').nth(3).is_some() { "" } else { slash };
                return Err(LocalResponse::redirect(*status, &[url, slash, rest].concat()).into());
            }
            RouteAction::Deny => LocalResponse::text(StatusCode::FORBIDDEN, "this route denies all requests"),
            RouteAction::Maintenance(Some(html)) => LocalResponse::html(unavailable, html.clone()),
            RouteAction::Maintenance(None) => {
                LocalResponse::text(unavailable, "this site is down for maintenance")
            }
            RouteAction::Invalid => {
                LocalResponse::text(unavailable, "the settings of this route are not valid")
            }
        };
        Err(answer.into())
    }

    fn check_patterns(&self, route: &ReadyRoute) -> Result<(), LocalResponse> {
        if route.patterns.is_empty() {
            return Ok(());
        }
        let url = self.url();
        if url.len() > limits::PATTERN_URL_BYTES {
            return Err(LocalResponse::text(
                StatusCode::URI_TOO_LONG,
                "the URL is too long for this route's redirect patterns",
            ));
        }
        // A pattern may keep clients from a path, so another spelling must not get past it.
        let normal = self
            .request
            .is_respelled()
            .then(|| format!("{}://{}{}", self.scheme(), self.request.host, self.request.normal_target()));
        let urls = [Some(&url), normal.as_ref()];
        let found = route
            .patterns
            .iter()
            .find_map(|it| Some((it, urls.into_iter().flatten().find(|url| it.from.is_match(url))?)));
        let Some((pattern, url)) = found else { return Ok(()) };
        let mut location = pattern.from.replace(url, &pattern.to).into_owned();
        if location.starts_with('/') && !pattern.to.starts_with("//") {
            location = super::answer::local_path(&location);
        }
        if location == *url { Ok(()) } else { Err(LocalResponse::redirect(pattern.status, &location)) }
    }

    /// RFC 9110, 7.6.2.
    fn count_hop(&mut self) -> Result<(), LocalResponse> {
        let Request { method: method @ (Method::OPTIONS | Method::TRACE), fields, .. } = self.request else {
            return Ok(());
        };
        match fields.get(header::MAX_FORWARDS).and_then(|hops| hops.to_str().ok()?.parse::<u64>().ok()) {
            Some(0) if *method == Method::OPTIONS => return Err(LocalResponse::options()),
            Some(0) => return Err(LocalResponse::not_allowed("the proxy does not answer TRACE")),
            Some(hops) => drop(fields.insert(header::MAX_FORWARDS, (hops - 1).into())),
            None => {}
        }
        Ok(())
    }

    /// What all responses of a route get.
    pub(super) fn add_fields(&mut self, route: &ReadyRoute, fields: &mut HeaderMap) {
        route.response_rules.apply(fields);
        if !self.cookies.is_empty() {
            // The task cannot know that its response now has a session in it.
            fields.append(header::CACHE_CONTROL, HeaderValue::from_static("private"));
        }
        for cookie in self.cookies.drain(..) {
            fields.append(header::SET_COOKIE, cookie);
        }
    }

    async fn answer(&mut self, answer: LocalResponse, route: Option<&ReadyRoute>) -> Result<(), Broken> {
        let (mut response, body) = answer.into_parts(self.request.method == Method::HEAD);
        if let Some(route) = route {
            self.count(route, response.status.as_u16());
            // A route's own Cache-Control must not make a cache show one client's refusal to others.
            let is_refusal =
                response.status.as_u16() >= 400 || response.fields.contains_key(header::CACHE_CONTROL);
            self.add_fields(route, &mut response.fields);
            if is_refusal {
                response.fields.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
            }
        } else if response.status != StatusCode::OK {
            self.peer.thread.shared.unrouted.fetch_add(1, Relaxed);
        }
        self.sent_bytes = if response.length.is_empty() { 0 } else { body.len() as u64 };
        send(self.client, (response, body), self.timer.as_mut()).await
    }

    fn log(&self, route: &ReadyRoute) {
        let agent = self.request.fields.get(header::USER_AGENT);
        let agent = agent.map(|agent| String::from_utf8_lossy(&agent.as_bytes()[..agent.len().min(256)]));
        self.peer.thread.shared.access_log.add(&Line {
            time: format!("{:.3}", jiff::Timestamp::now()),
            route: &route.id,
            client: self.client_address(),
            method: self.request.method.as_str(),
            host: &self.request.host,
            path: self.request.path(),
            protocol: match self.request.version {
                Version::HTTP_2 => "HTTP/2",
                Version::HTTP_10 => "HTTP/1.0",
                _ => "HTTP/1.1",
            },
            status: self.status.unwrap_or(CLIENT_LEFT),
            bytes: self.sent_bytes,
            milliseconds: self.began.elapsed().as_micros() as f64 / 1000.0,
            task: self.task.map(|(address, _)| address),
            version: self.task.map(|(_, version)| version),
            user_agent: agent.as_deref(),
        });
    }
}

async fn send(
    client: &mut dyn Client,
    (response, body): (super::Response, bytes::Bytes),
    mut timer: Pin<&mut Sleep>,
) -> Result<(), Broken> {
    let has_body = !response.length.is_empty();
    client.respond(response)?;
    if has_body {
        client.side().push(BodyChunk::Last(body))?;
    }
    timer.as_mut().reset(Instant::now() + limits::CLIENT_SILENCE);
    poll_fn(|context| match client.side().poll_flush(context) {
        Poll::Pending => timer.as_mut().poll(context).map(|()| Err(Broken::Closed)),
        ready => ready,
    })
    .await
}
