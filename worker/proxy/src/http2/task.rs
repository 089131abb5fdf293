//! Connections and streams to a task.

use std::cell::Cell;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker, ready};
use std::time::{Duration, Instant};

use bytes::Bytes;
use h2::client::{ResponseFuture, SendRequest};
use http::uri::Scheme;
use http::{HeaderValue, Method, StatusCode, Uri, header};

use super::stream::{self, Stream, broken};
use crate::exchange::{Broken, Length, Request, Response, Transport, fields};
use crate::limits;

/// It closes when it is dropped and its streams have ended.
pub(crate) struct TaskConnection {
    sender: SendRequest<Bytes>,
    scheme: Scheme,
    streams: Cell<usize>,
    last_used: Cell<Instant>,
}

pub(crate) struct ToTask {
    pub(crate) stream: Stream,
    connection: Rc<TaskConnection>,
    response: Option<ResponseFuture>,
    head_only: bool,
}

impl TaskConnection {
    pub(crate) async fn open(transport: Box<dyn Transport>, tls: bool) -> Result<Rc<Self>, h2::Error> {
        let (sender, connection) = h2::client::Builder::new()
            .enable_push(false)
            .initial_max_send_streams(limits::TASK_STREAMS)
            .initial_window_size(limits::STREAM_WINDOW)
            // With room for all streams, a slow client cannot stall the others.
            .initial_connection_window_size(limits::STREAM_WINDOW * limits::TASK_STREAMS as u32)
            .max_header_list_size(limits::HEAD_BYTES as u32)
            .max_send_buffer_size(limits::READ_BYTES)
            .handshake(transport)
            .await?;
        tokio::task::spawn_local(connection);
        let scheme = if tls { Scheme::HTTPS } else { Scheme::HTTP };
        Ok(Rc::new(Self { sender, scheme, streams: Cell::new(0), last_used: Cell::new(Instant::now()) }))
    }

    pub(crate) fn has_room(&self) -> bool {
        let ready = self.sender.clone().poll_ready(&mut Context::from_waker(Waker::noop()));
        let room = self.sender.current_max_send_streams().min(limits::TASK_STREAMS);
        matches!(ready, Poll::Ready(Ok(()))) && self.streams.get() < room
    }

    pub(crate) fn idle_for(&self) -> Duration {
        if self.streams.get() > 0 { Duration::ZERO } else { self.last_used.get().elapsed() }
    }
}

impl ToTask {
    pub(crate) fn new(connection: &Rc<TaskConnection>) -> Self {
        connection.streams.update(|streams| streams + 1);
        Self {
            stream: Stream::default(),
            connection: Rc::clone(connection),
            response: None,
            head_only: false,
        }
    }

    pub(crate) fn send(&mut self, request: &Request) -> Result<(), Broken> {
        let uri =
            Uri::builder().scheme(self.connection.scheme.clone()).authority(request.authority.as_bytes());
        let mut head = http::Request::new(());
        *head.uri_mut() = uri
            .path_and_query(escaped(request.target().concat()))
            .build()
            .map_err(|_| Broken::Malformed("the path is not valid"))?;
        *head.method_mut() = request.method.clone();
        *head.headers_mut() = request.fields.clone();
        stream::put_length(head.headers_mut(), request.length);
        if request.takes_trailers {
            head.headers_mut().insert(header::TE, HeaderValue::from_static("trailers"));
        }
        let sent = self.connection.sender.clone().send_request(head, request.length.is_empty());
        let (response, outgoing) = sent.map_err(|_| Broken::Unprocessed)?;
        (self.response, self.stream.outgoing) = (Some(response), Some(outgoing));
        self.head_only = request.method == Method::HEAD;
        Ok(())
    }

    pub(crate) fn poll_head(&mut self, context: &mut Context<'_>) -> Poll<Result<Response, Broken>> {
        let response = self.response.as_mut().ok_or(Broken::Closed)?;
        let (head, body) = match ready!(response.poll_informational(context)) {
            Some(early) => (early.map_err(broken)?.into_parts().0, None),
            None => {
                let (head, body) = ready!(Pin::new(response).poll(context)).map_err(broken)?.into_parts();
                (head, Some(body))
            }
        };
        let (status, mut fields) = (head.status, head.headers);
        fields::remove_hop_by_hop(&mut fields);
        let length = match &body {
            _ if status == StatusCode::SWITCHING_PROTOCOLS => {
                return Poll::Ready(Err(Broken::Malformed("HTTP/2 has no status 101")));
            }
            Some(_) if self.head_only || status == StatusCode::NOT_MODIFIED => Length::Absent,
            Some(body) if status != StatusCode::NO_CONTENT => match stream::take_length(&mut fields, body)? {
                Length::Absent => Length::Known(0),
                length => length,
            },
            _ => fields::take_length(&mut fields).map(|_| Length::Absent)?,
        };
        self.stream.incoming = body;
        Poll::Ready(Ok(Response::new(status, fields, length)))
    }
}

/// Escapes the characters that clients of HTTP/1 get away with, and that `http` does not take.
fn escaped(target: String) -> String {
    if !target.contains(['`', '"', '<', '>']) {
        return target;
    }
    let (path, query) = target.split_at(target.find('?').unwrap_or(target.len()));
    [path.replace('`', "%60"), query.replace('"', "%22")].concat().replace('<', "%3C").replace('>', "%3E")
}

impl Drop for ToTask {
    fn drop(&mut self) {
        self.connection.streams.update(|streams| streams - 1);
        self.connection.last_used.set(Instant::now());
    }
}
