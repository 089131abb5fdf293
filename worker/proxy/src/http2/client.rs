//! A client's connection. Each stream is a task of its own.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use h2::server::{Builder, SendResponse};
use h2::{Reason, RecvStream};
use http::{Method, Version, header};
use tokio::time::{Instant, sleep, timeout};

use super::cork::Cork;
use super::stream::{self, Stream, broken};
use crate::exchange::{
    self, BodyChunk, Broken, Client, LocalResponse, Peer, Request, Response, Side, Source, Transport, fields,
};
use crate::limits;
use crate::process::Phase;

/// What the streams tell their connection.
struct Activity {
    open: Cell<u32>,
    last_ended: Cell<Instant>,
    /// The number of resets, and since when they are counted.
    resets: Cell<(u32, Instant)>,
    connection: Waker,
}

/// Counts as an open stream until it is dropped.
struct FromClient {
    stream: Stream,
    respond: SendResponse<Bytes>,
    activity: Rc<Activity>,
}

pub(crate) async fn serve(peer: Rc<Peer>, transport: Box<dyn Transport>) {
    let mut cork = Cork::new(transport);
    let linger = streams(&peer, &cork).await;
    // The client sends WINDOW_UPDATE while it reads the last responses. A closed socket would answer with a
    // reset, and drop what the kernel has not sent yet.
    let _ = timeout(linger, tokio::io::copy(&mut cork, &mut tokio::io::sink())).await;
}

/// Returns how long to wait for the client to close.
async fn streams(peer: &Rc<Peer>, cork: &Cork) -> Duration {
    let Ok(Ok(mut connection)) =
        Box::pin(timeout(limits::HEAD_TIME, settings().handshake(cork.clone()))).await
    else {
        return Duration::ZERO;
    };
    let (now, waker) = (Instant::now(), poll_fn(|context| Poll::Ready(context.waker().clone())).await);
    let activity = Rc::new(Activity {
        open: 0.into(),
        last_ended: now.into(),
        resets: (0, now).into(),
        connection: waker,
    });
    let mut timer = pin!(sleep(limits::KEEP_ALIVE));
    let mut retired = pin!(peer.thread.reaches(Phase::Retired));
    let (mut leaving, mut flooded) = (false, false);
    poll_fn(|context| {
        loop {
            if !flooded && activity.resets.get().0 > limits::RESETS {
                (leaving, flooded) = (true, true);
                connection.abrupt_shutdown(Reason::ENHANCE_YOUR_CALM);
                timer.as_mut().reset(Instant::now() + limits::LINGER);
            }
            match connection.poll_accept(context) {
                Poll::Ready(Some(Ok((request, respond)))) => {
                    start(peer, &activity, request, respond);
                    if !leaving && peer.should_move() {
                        connection.graceful_shutdown();
                        leaving = true;
                    }
                    continue;
                }
                Poll::Pending if cork.poll_release(context).is_pending() => {}
                Poll::Ready(None) if !flooded => return Poll::Ready(limits::CLIENT_SILENCE),
                _ => return Poll::Ready(limits::LINGER),
            }
            if leaving || retired.as_mut().poll(context).is_pending() {
                std::task::ready!(timer.as_mut().poll(context));
                let idle = activity.idle_for();
                if idle < limits::KEEP_ALIVE && !flooded {
                    timer.as_mut().reset(Instant::now() + (limits::KEEP_ALIVE - idle));
                    continue;
                } else if leaving {
                    return Poll::Ready(Duration::ZERO);
                }
                timer.as_mut().reset(Instant::now() + limits::HALF_CLOSED);
            }
            // Its first GOAWAY still lets the streams in that are on their way.
            connection.graceful_shutdown();
            leaving = true;
        }
    })
    .await
}

fn settings() -> Builder {
    let mut builder = Builder::new();
    builder
        .max_concurrent_streams(limits::STREAMS)
        .max_pending_accept_reset_streams(limits::STREAMS as usize)
        .max_local_error_reset_streams(Some(limits::RESETS as usize))
        .max_header_list_size(limits::HEAD_BYTES as u32)
        .initial_window_size(limits::STREAM_WINDOW)
        .initial_connection_window_size(limits::CONNECTION_WINDOW)
        .max_send_buffer_size(limits::READ_BYTES);
    builder
}

fn start(
    peer: &Rc<Peer>,
    activity: &Rc<Activity>,
    request: http::Request<RecvStream>,
    respond: SendResponse<Bytes>,
) {
    activity.open.update(|open| open + 1);
    let mut client = FromClient { stream: Stream::default(), respond, activity: Rc::clone(activity) };
    // A stream that was reset no longer counts for `h2`, but its task may still wait for something.
    if activity.open.get() > 2 * limits::STREAMS || peer.thread.phase.get() == Phase::Closed {
        client.respond.send_reset(Reason::REFUSED_STREAM);
        return activity.count_reset();
    }
    let head_only = request.method() == Method::HEAD;
    let mut request = client.read(request);
    let peer = Rc::clone(peer);
    tokio::task::spawn_local(async move {
        let timer = pin!(sleep(limits::RESPONSE_TIME));
        if client.is_gone().await {
            return client.activity.count_reset();
        }
        let outcome = match request {
            Ok(ref mut request) => exchange::serve(&peer, &mut client, request, timer).await,
            Err(answer) => exchange::refuse(&peer, &mut client, answer, head_only, timer).await,
        };
        if outcome.is_err() {
            if client.is_gone().await {
                client.activity.count_reset();
            }
            client.respond.send_reset(Reason::INTERNAL_ERROR);
        } else if client.stream.incoming.as_ref().is_some_and(|body| !body.is_end_stream()) {
            // A reset after a whole response is allowed (RFC 9113, 8.1), but curl before 8 then drops the response.
            let rest = async {
                while let Ok(BodyChunk::More(_)) = poll_fn(|context| client.stream.poll_piece(context)).await
                {
                }
            };
            let _ = tokio::time::timeout(limits::LINGER, rest).await;
        }
    });
}

impl Activity {
    fn idle_for(&self) -> Duration {
        if self.open.get() > 0 { Duration::ZERO } else { self.last_ended.get().elapsed() }
    }

    fn count_reset(&self) {
        let (count, since) = self.resets.get();
        let over = since.elapsed() > limits::RESETS_TIME;
        self.resets.set(if over { (1, Instant::now()) } else { (count + 1, since) });
        if count >= limits::RESETS {
            self.connection.wake_by_ref();
        }
    }
}

impl FromClient {
    fn read(&mut self, request: http::Request<RecvStream>) -> Result<Request, LocalResponse> {
        let (mut head, body) = request.into_parts();
        let length = stream::take_length(&mut head.headers, self.stream.incoming.insert(body));
        let length = length.map_err(|_| LocalResponse::bad("Content-Length does not fit the body"))?;
        // RFC 9113, 8.2.3.
        fields::join(&mut head.headers, &header::COOKIE, b"; ");
        let authority = head.uri.authority().map(|authority| authority.as_str());
        let target = head.uri.path_and_query().map_or("", |target| target.as_str());
        Request::new((head.method, Version::HTTP_2), authority, target, head.headers, length)
    }

    async fn is_gone(&mut self) -> bool {
        poll_fn(|context| Poll::Ready(self.poll_gone(context).is_ready())).await
    }
}

impl Client for FromClient {
    fn side(&mut self) -> &mut dyn Side {
        &mut self.stream
    }

    fn inform(&mut self, response: Response) {
        let _ = self.respond.send_informational(head(response));
    }

    fn respond(&mut self, response: Response) -> Result<(), Broken> {
        let ends = response.length.is_empty();
        self.stream.outgoing = Some(self.respond.send_response(head(response), ends).map_err(broken)?);
        Ok(())
    }

    fn poll_gone(&mut self, context: &mut Context<'_>) -> Poll<()> {
        match &mut self.stream.outgoing {
            Some(outgoing) => outgoing.poll_reset(context).map(drop),
            None => self.respond.poll_reset(context).map(drop),
        }
    }
}

impl Drop for FromClient {
    fn drop(&mut self) {
        self.activity.open.update(|open| open - 1);
        self.activity.last_ended.set(Instant::now());
    }
}

fn head(mut response: Response) -> http::Response<()> {
    stream::put_length(&mut response.fields, response.length);
    if response.status == http::StatusCode::UPGRADE_REQUIRED {
        response.fields.remove(header::UPGRADE);
    }
    let mut head = http::Response::new(());
    *head.status_mut() = response.status;
    *head.headers_mut() = response.fields;
    head
}
