//! Moves both bodies of an exchange at once, and limits its silence.

use std::future::poll_fn;
use std::net::IpAddr;
use std::task::{Context, Poll};
use std::time::Duration;

use http::StatusCode;
use tokio::time::Instant;

use super::affinity::Affinity;
use super::claim::InFlightRequest;
use super::compress::{Compressed, Compressor};
use super::flow::{Fault, Flow};
use super::links::Link;
use super::visit::{RequestContext, Stop};
use super::{Broken, Length, LocalResponse, Response, Source, fields};
use crate::routing::ReadyRoute;
use crate::stats::CLIENT_LEFT;
use crate::{Forward, limits};

/// Stands for no limit.
const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);

pub(super) enum RelayError {
    Task(Broken),
    Stop(Stop),
}

impl RequestContext<'_> {
    /// Sends the request's body until the head of the response is there.
    pub(super) async fn await_head(
        &mut self,
        attempts: &mut Attempts<'_>,
        link: &mut Link,
    ) -> Result<Response, RelayError> {
        let limit = attempts.forward.response_timeout.unwrap_or(limits::RESPONSE_TIME);
        let (mut informed, mut armed) = (0, false);
        poll_fn(|context| {
            let _ = self.poll_upload(context, &mut attempts.upload, link)?;
            while let Poll::Ready(response) = link.poll_head(context).map_err(RelayError::Task)? {
                if !response.status.is_informational() || response.status == StatusCode::SWITCHING_PROTOCOLS {
                    return Poll::Ready(Ok(response));
                }
                // HTTP/2 has no flow control for them.
                if informed < limits::INFORMATIONAL as u64 + self.began.elapsed().as_secs() {
                    informed += 1;
                    self.client.inform(response);
                }
            }
            let unwritable =
                informed > 0 && matches!(self.client.side().poll_flush(context), Poll::Ready(Err(_)));
            if unwritable || (!attempts.upload.starved && self.client.poll_gone(context).is_ready()) {
                return Poll::Ready(Err(RelayError::Stop(Stop::Abort)));
            }
            self.poll_silence(context, &mut armed, limit).map(|()| {
                let answer = if attempts.upload.starved {
                    LocalResponse::text(StatusCode::REQUEST_TIMEOUT, "the request's body timed out")
                } else {
                    LocalResponse::text(StatusCode::GATEWAY_TIMEOUT, "the task's response timed out")
                };
                Err(RelayError::Stop(answer.into()))
            })
        })
        .await
    }

    /// Passes the response on. After 101, passes all bytes on until both sides have closed.
    pub(super) async fn relay(
        &mut self,
        attempts: &mut Attempts<'_>,
        link: &mut Link,
        mut response: Response,
        claim: &InFlightRequest<'_>,
    ) -> Result<(), RelayError> {
        let tunnel = response.status == StatusCode::SWITCHING_PROTOCOLS;
        if tunnel {
            attempts.upload = Flow::new(Length::Unknown);
        }
        let mut compressor =
            attempts.forward.compress.then(|| Compressor::begin(self.request, &mut response)).flatten();
        let mut download = Flow::new(response.length);
        download.grpc_failure = fields::grpc_failure(&response.fields);
        let began_well = !tunnel && response.status.as_u16() < 400;
        let is_endless = self.is_endless(&response);
        self.client.respond(response).map_err(|_| RelayError::Stop(Stop::Abort))?;
        let idle = attempts.forward.idle_timeout.unwrap_or(YEAR);
        let mut armed = false;
        let mut cut = is_endless.then(|| Box::pin(claim.task.superseded.notified()));
        let relay = poll_fn(|context| {
            if cut.as_mut().is_some_and(|cut| cut.as_mut().poll(context).is_ready()) {
                return Poll::Ready(Err(RelayError::Stop(Stop::Abort)));
            }
            let uploaded = self.poll_upload(context, &mut attempts.upload, link)?.is_ready();
            let downloaded = match &mut compressor {
                Some(compressor) => {
                    download.poll(context, &mut Compressed(compressor, link.side()), self.client.side())
                }
                None => download.poll(context, link.side(), self.client.side()),
            };
            let downloaded = match downloaded {
                Poll::Ready(Err(Fault::Source(broken))) => {
                    // The client gets what came, and sees that it is not all.
                    let _ = self.client.side().poll_flush(context);
                    return Poll::Ready(Err(RelayError::Task(broken)));
                }
                Poll::Ready(Err(_)) => return Poll::Ready(Err(RelayError::Stop(Stop::Abort))),
                other => other.is_ready(),
            };
            if downloaded && (uploaded || !tunnel) {
                return Poll::Ready(Ok(()));
            }
            if !attempts.upload.starved && !tunnel && self.client.poll_gone(context).is_ready() {
                return Poll::Ready(Err(RelayError::Stop(Stop::Abort)));
            }
            let limit = match (tunnel && (uploaded || downloaded), download.starved) {
                (true, _) => limits::HALF_CLOSED.min(idle),
                (false, true) => idle,
                (false, false) => limits::CLIENT_SILENCE,
            };
            self.poll_silence(context, &mut armed, limit).map(|()| Err(RelayError::Stop(Stop::Abort)))
        });
        let outcome = relay.await;
        self.sent_bytes = download.bytes;
        let failure = match outcome {
            Err(RelayError::Task(_)) => Some(StatusCode::BAD_GATEWAY.as_u16()),
            Err(RelayError::Stop(Stop::Abort)) if !is_endless => download.grpc_failure.or(Some(CLIENT_LEFT)),
            _ => download.grpc_failure,
        };
        if let Some(status) = failure.filter(|_| began_well) {
            claim.count_outcome(status);
        }
        outcome
    }

    /// A task that takes no more of the body may still respond, so that is no failure.
    fn poll_upload(
        &mut self,
        context: &mut Context<'_>,
        upload: &mut Flow<'_>,
        link: &mut Link,
    ) -> Poll<Result<(), RelayError>> {
        let source: &mut dyn Source = match &mut self.buffered {
            Some(body) => &mut **body,
            None => self.client.side(),
        };
        upload.poll(context, source, link.side()).map(|outcome| match outcome {
            Ok(()) | Err(Fault::Sink) => Ok(()),
            Err(Fault::TooLarge) => Err(RelayError::Stop(LocalResponse::too_large().into())),
            Err(Fault::Source(broken)) => Err(RelayError::Stop(Stop::of_upload(broken))),
        })
    }

    /// Only the two sides and the timer wake an exchange. So any other wake ends the silence.
    fn poll_silence(&mut self, context: &mut Context<'_>, armed: &mut bool, limit: Duration) -> Poll<()> {
        if std::mem::replace(armed, true) && self.timer.is_elapsed() {
            return Poll::Ready(());
        }
        self.timer.as_mut().reset(Instant::now() + limit.min(YEAR));
        self.timer.as_mut().poll(context)
    }
}

/// What lasts from one attempt of a request to the next.
pub(super) struct Attempts<'a> {
    pub(super) route: &'a ReadyRoute,
    pub(super) forward: &'a Forward,
    pub(super) upload: Flow<'a>,
    pub(super) affinity: Affinity,
    /// Tasks that have failed this request.
    pub(super) failed: Vec<IpAddr>,
    /// A used connection has failed, so only new ones are taken.
    pub(super) fresh: bool,
    /// A task has failed after it got the request. A second one ends it, since it may be the cause.
    pub(super) harmed: bool,
}
