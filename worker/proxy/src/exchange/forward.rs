//! Gets a request to a task, and tries again where that is safe.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use http::{HeaderValue, StatusCode, header};

use super::affinity::Affinity;
use super::claim::InFlightRequest;
use super::flow::Flow;
use super::links::{Destination, Link};
use super::relay::{Attempts, RelayError};
use super::visit::{RequestContext, Stop};
use super::{Broken, Length, LocalResponse, Response, answer, fields};
use crate::routing::{Balancer, ReadyRoute, TaskPreference};
use crate::{Forward, limits};

/// How an attempt fails.
enum AttemptError {
    /// The connection was at fault, not the task.
    Stale,
    /// Another task may be tried. If there is none, this is the answer.
    Task(LocalResponse),
    Stop(Stop),
}

impl RequestContext<'_> {
    pub(super) async fn forward(&mut self, route: &ReadyRoute, forward: &Forward) -> Result<(), Stop> {
        let limit = forward.max_body.unwrap_or(u64::MAX);
        if matches!(self.request.length, Length::Known(length) if length > limit) {
            return Err(LocalResponse::too_large().into());
        }
        let affinity = self.affinity(forward).ok_or_else(no_task)?;
        self.prepare(route, forward);
        let remember = forward.h2c || self.request.method.is_idempotent();
        let upload = Flow::upload(route, self.request.length, forward.max_body, remember);
        let mut attempts =
            Attempts { route, forward, upload, affinity, failed: Vec::new(), fresh: false, harmed: false };
        let mut claim =
            self.next_task(&attempts, no_task).await.inspect_err(|stop| self.count_stop(route, stop))?;
        let mut left = limits::ATTEMPTS;
        let stop = loop {
            left -= 1;
            self.task = Some((claim.task.address, claim.version));
            match self.attempt(&mut attempts, &claim).await {
                Ok(()) => return Ok(()),
                Err(AttemptError::Stop(stop)) => break stop,
                Err(AttemptError::Stale) if left == 0 => break closed().into(),
                Err(AttemptError::Stale) => {
                    attempts.fresh = true;
                    // The task may have left the table meanwhile.
                    if !self.peer.thread.routing.borrow().has_task(claim.task.address) {
                        match self.next_task(&attempts, no_task).await {
                            Ok(next) => claim = next,
                            Err(stop) => break stop,
                        }
                    }
                }
                Err(AttemptError::Task(answer)) if left == 0 => break answer.into(),
                Err(AttemptError::Task(answer)) => {
                    attempts.failed.push(claim.task.address);
                    match self.next_task(&attempts, || answer).await {
                        Ok(next) => std::mem::replace(&mut claim, next).pass_on(),
                        Err(stop) => break stop,
                    }
                }
            }
        };
        self.count_stop(route, &stop);
        Err(stop)
    }

    fn affinity(&self, forward: &Forward) -> Option<Affinity> {
        let routing = self.peer.thread.routing.borrow();
        Some(Affinity::of(self, routing.pools.get(&forward.pool)?, forward.sticky))
    }

    /// The route's own rules come last, so that nothing a client sends can undo them.
    fn prepare(&mut self, route: &ReadyRoute, forward: &Forward) {
        let request = &mut *self.request;

        if forward.strip_prefix && !route.prefix.is_empty() {
            request.stripped = route.prefix.len();
            request
                .fields
                .extend(HeaderValue::from_str(&route.prefix).map(|value| (fields::PREFIX.clone(), value)));
        }
        route.request_rules.apply(&mut request.fields);
        if let Some(host) = request.fields.remove(header::HOST) {
            request.authority = host;
        }
    }

    /// Claims a task, and waits if one is about to come.
    async fn next_task<'r>(
        &mut self,
        attempts: &Attempts<'r>,
        otherwise: impl FnOnce() -> LocalResponse,
    ) -> Result<InFlightRequest<'r>, Stop> {
        if let Some(claim) = self.claim(attempts) {
            return Ok(claim);
        }
        Box::pin(self.hold(attempts.forward)).await?;
        self.claim(attempts).ok_or_else(|| otherwise().into())
    }

    /// Looks the pool up anew, since the table may have changed while the request waited.
    fn claim<'r>(&self, attempts: &Attempts<'r>) -> Option<InFlightRequest<'r>> {
        let Attempts { affinity, failed, .. } = attempts;
        let routing = self.peer.thread.routing.borrow();
        let preference = TaskPreference { canary: affinity.canary, sticky: affinity.sticky, failed };
        Some(InFlightRequest::new(
            routing.pools.get(&attempts.forward.pool)?.choose(&preference)?,
            &attempts.route.counters,
        ))
    }

    async fn attempt(
        &mut self,
        attempts: &mut Attempts<'_>,
        claim: &InFlightRequest<'_>,
    ) -> Result<(), AttemptError> {
        let port = Some(attempts.forward.port).filter(|port| *port != 0).unwrap_or(claim.port);
        let tls_name = attempts
            .forward
            .tls
            .then(|| fields::host_name(self.request.authority.as_bytes()).unwrap_or_default());
        let task = Destination { address: SocketAddr::new(claim.task.address, port), tls_name };
        let mut lost = std::pin::pin!(claim.task.lost.notified());
        let (mut link, reused) = loop {
            match self.link(attempts, &task).await {
                Ok(linked) => break linked,
                Err(_) if claim.task.is_new() && self.is_last_resort(attempts, claim) => {
                    Box::pin(tokio::time::sleep(limits::ARRIVAL_PAUSE)).await;
                }
                Err(error) => {
                    claim.task.shun();
                    return Err(AttemptError::Task(unreachable(&error)));
                }
            }
        };
        let head = match link.send(self.request) {
            Ok(()) => tokio::select! {
                biased;
                head = self.await_head(attempts, &mut link) => head,
                () = &mut lost => return Err(self.judge(attempts, RelayError::Task(Broken::Closed), false)),
            },
            Err(Broken::Malformed(what)) => Err(RelayError::Stop(LocalResponse::bad(what).into())),
            Err(broken) => Err(RelayError::Task(broken)),
        };
        let mut response = head.map_err(|failure| self.judge(attempts, failure, reused))?;
        self.finish_head(attempts, claim, &mut response);
        tokio::select! {
            biased;
            relayed = self.relay(attempts, &mut link, response, claim) => relayed.map_err(|_| AttemptError::Stop(Stop::Abort))?,
            () = lost => return Err(AttemptError::Stop(Stop::Abort)),
        }
        let thread = &self.peer.thread;
        if attempts.upload.is_done() && thread.routing.borrow().has_task(task.address.ip()) {
            thread.links.give_back(task, link);
        }
        Ok(())
    }

    /// Whether the pool still has the task, and no other that the request could try.
    fn is_last_resort(&self, attempts: &Attempts<'_>, claim: &InFlightRequest<'_>) -> bool {
        let routing = self.peer.thread.routing.borrow();
        let tasks = routing.pools.get(&attempts.forward.pool).into_iter().flat_map(Balancer::tasks);
        let untried = tasks.map(|task| task.address).filter(|address| !attempts.failed.contains(address));
        untried.eq([claim.task.address])
    }

    /// Also returns whether the connection was used before.
    async fn link(&self, attempts: &Attempts<'_>, task: &Destination) -> io::Result<(Link, bool)> {
        let (request, links) = (&self.request, &self.peer.thread.links);
        let h2c = attempts.forward.h2c && request.upgrade.is_none();
        let small = matches!(request.length, Length::Absent | Length::Known(..=limits::REPEATABLE_BYTES));
        let repeatable = small && request.method.is_idempotent();
        match (!attempts.fresh).then(|| links.reuse(task, h2c, repeatable)).flatten() {
            Some(link) => Ok((link, true)),
            None => Ok((Box::pin(links.connect(task, h2c)).await?, false)),
        }
    }

    /// Decides what follows a failure before the response (RFC 9110, 9.2.2).
    fn judge(&self, attempts: &mut Attempts<'_>, failure: RelayError, reused: bool) -> AttemptError {
        let idempotent = self.request.method.is_idempotent();
        match failure {
            RelayError::Stop(stop) => AttemptError::Stop(stop),
            RelayError::Task(Broken::Malformed(what)) => AttemptError::Stop(
                LocalResponse::text(
                    StatusCode::BAD_GATEWAY,
                    &format!("the task's response is not valid HTTP: {what}"),
                )
                .into(),
            ),
            RelayError::Task(broken) => {
                let unprocessed = broken == Broken::Unprocessed;
                if !(unprocessed || (idempotent && !attempts.harmed)) || !attempts.upload.rewind() {
                    AttemptError::Stop(closed().into())
                } else if reused || (unprocessed && !attempts.fresh) {
                    AttemptError::Stale
                } else {
                    attempts.harmed |= !unprocessed;
                    AttemptError::Task(closed())
                }
            }
        }
    }

    fn finish_head(
        &mut self,
        attempts: &mut Attempts<'_>,
        claim: &InFlightRequest<'_>,
        response: &mut Response,
    ) {
        self.count(attempts.route, response.status.as_u16());
        attempts.upload.forget();
        answer::add_date(&mut response.fields);
        self.add_fields(attempts.route, &mut response.fields);
        attempts.affinity.set_cookies(claim.token, &mut response.fields);
    }
}

fn no_task() -> LocalResponse {
    LocalResponse::text(StatusCode::SERVICE_UNAVAILABLE, "no task is ready").with(header::RETRY_AFTER, "1")
}

fn closed() -> LocalResponse {
    LocalResponse::text(StatusCode::BAD_GATEWAY, "the task closed the connection without a response")
}

fn unreachable(error: &io::Error) -> LocalResponse {
    match error.kind() {
        ErrorKind::ConnectionRefused => {
            LocalResponse::text(StatusCode::BAD_GATEWAY, "the task refused the connection")
        }
        ErrorKind::TimedOut => {
            LocalResponse::text(StatusCode::GATEWAY_TIMEOUT, "connecting to the task timed out")
        }
        _ => LocalResponse::text(StatusCode::BAD_GATEWAY, &format!("the task cannot be reached: {error}")),
    }
}
