//! Bridges the gap between a task that has to stop and its successor.

use std::future::poll_fn;

use http::{Method, StatusCode, header};
use tokio::time::{Instant, sleep_until};

use super::Response;
use super::visit::{RequestContext, Stop};
use crate::{Forward, limits};

impl RequestContext<'_> {
    /// Waits while the pool awaits a task, but no longer than the route would wait for a response.
    pub(super) async fn hold(&mut self, forward: &Forward) -> Result<(), Stop> {
        let thread = &self.peer.thread;
        let latest =
            Instant::now() + forward.response_timeout.unwrap_or(limits::RESPONSE_TIME).min(limits::HOLD_TIME);
        let holds_until = || thread.routing.borrow().pools.get(&forward.pool)?.holds_until;
        while let Some(until) = holds_until() {
            tokio::select! {
                biased;
                () = thread.routing_changed.notified() => {}
                () = poll_fn(|context| self.client.poll_gone(context)) => return Err(Stop::Abort),
                () = sleep_until(latest.min(until.into())) => break,
            }
        }
        Ok(())
    }

    /// Whether it is a WebSocket or an event stream. Waiting for its end is futile, and its client reconnects.
    pub(super) fn is_endless(&self, response: &Response) -> bool {
        let kind = response.fields.get(header::CONTENT_TYPE);
        let has_events = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream"));
        response.status == StatusCode::SWITCHING_PROTOCOLS
            || (has_events && self.request.method == Method::GET)
    }
}
