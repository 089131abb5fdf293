//! A client's connection.

use std::future::poll_fn;
use std::io::Cursor;
use std::mem::MaybeUninit;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes};
use http::{Method, StatusCode, Version, header};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, Sleep};

use super::decoder::{Decoder, ONLY_CHUNKED, framing};
use super::head;
use super::wire::{Encoder, Http1Connection};
use crate::exchange::{
    self, Broken, Client, Length, LocalResponse, Peer, Request, Response, Side, Transport,
};
use crate::process::Phase;
use crate::{http2, limits};

/// The part of the preface of HTTP/2 that looks like a head.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\n";

struct FromClient<'a> {
    peer: &'a Peer,
    wire: Http1Connection,
    is_1_1: bool,
    /// The client has said that this request is its last.
    leaves: bool,
    /// The connection ends after this response.
    closes: bool,
    /// When the exchange first asked whether the client is gone.
    waiting_since: Option<Instant>,
    /// Set if the client has closed its side right after its request.
    half_closed: Option<Pin<Box<Sleep>>>,
}

pub(crate) async fn serve(peer: Rc<Peer>, transport: Box<dyn Transport>) {
    let mut client = FromClient::new(&peer, transport);
    let mut timer = pin!(tokio::time::sleep(limits::HEAD_TIME));
    let mut closed = pin!(peer.thread.reaches(Phase::Closed));
    let mut patience = limits::HEAD_TIME;
    while !client.closes {
        let Some(text) = client.read_head(timer.as_mut(), closed.as_mut(), patience).await else { break };
        if patience == limits::HEAD_TIME
            && peer.tls_name.is_none()
            && text.as_ref().is_ok_and(|text| text == PREFACE)
        {
            let (reader, writer) = tokio::io::split(client.wire.transport);
            let reader = AsyncReadExt::chain(Cursor::new([PREFACE, &client.wire.input].concat()), reader);
            return Box::pin(http2::serve(Rc::clone(&peer), Box::new(tokio::io::join(reader, writer)))).await;
        }
        patience = limits::KEEP_ALIVE;
        let head_only = text.as_ref().is_ok_and(|text| text.starts_with(b"HEAD "));
        let outcome = match text.and_then(|text| client.parse(&text)) {
            Ok(mut request) => exchange::serve(&peer, &mut client, &mut request, timer.as_mut()).await,
            Err(answer) => {
                (client.closes, client.leaves) = (true, false);
                exchange::refuse(&peer, &mut client, answer, head_only, timer.as_mut()).await
            }
        };
        if outcome.is_err() {
            return;
        }
    }
    let _ = Box::pin(tokio::time::timeout(limits::LINGER, client.close())).await;
}

impl<'a> FromClient<'a> {
    fn new(peer: &'a Peer, transport: Box<dyn Transport>) -> Self {
        let wire = Http1Connection::new(transport);
        Self {
            peer,
            wire,
            is_1_1: true,
            leaves: false,
            closes: false,
            waiting_since: None,
            half_closed: None,
        }
    }

    /// Returns `None` if no request comes.
    async fn read_head(
        &mut self,
        mut timer: Pin<&mut Sleep>,
        mut closed: Pin<&mut impl Future<Output = ()>>,
        patience: Duration,
    ) -> Option<Result<Bytes, LocalResponse>> {
        timer.as_mut().reset(Instant::now() + patience);
        let (mut searched, mut begun) = (0, false);
        poll_fn(|context| {
            loop {
                // Some clients send an empty line after a body (RFC 9112, 2.2).
                let blank = self.wire.input.iter().take_while(|byte| b"\r\n".contains(byte)).count();
                self.wire.input.advance(blank);
                match head::take(&mut self.wire.input, &mut searched) {
                    Ok(Some(text)) => return Poll::Ready(Some(Ok(text))),
                    Err(head::TooLarge) => return Poll::Ready(Some(Err(too_large()))),
                    Ok(None) if self.wire.input.first().is_some_and(|byte| !byte.is_ascii_graphic()) => {
                        return Poll::Ready(Some(Err(malformed())));
                    }
                    Ok(None) => {}
                }
                if searched > 0 && !std::mem::replace(&mut begun, true) {
                    timer.as_mut().reset(Instant::now() + limits::HEAD_TIME);
                }
                match self.wire.poll_fill(context) {
                    Poll::Ready(Ok(true)) => {}
                    Poll::Ready(_) => return Poll::Ready(None),
                    Poll::Pending if closed.as_mut().poll(context).is_ready() => return Poll::Ready(None),
                    Poll::Pending => {
                        ready!(timer.as_mut().poll(context));
                        let late = || {
                            Err(LocalResponse::text(
                                StatusCode::REQUEST_TIMEOUT,
                                "the request's head timed out",
                            ))
                        };
                        return Poll::Ready(begun.then(late));
                    }
                }
            }
        })
        .await
    }

    fn parse(&mut self, text: &Bytes) -> Result<Request, LocalResponse> {
        let mut room = [const { MaybeUninit::uninit() }; limits::FIELDS];
        let mut parsed = httparse::Request::new(&mut []);
        match parsed.parse_with_uninit_headers(text, &mut room) {
            Ok(httparse::Status::Complete(_)) => {}
            Err(httparse::Error::TooManyHeaders) => return Err(too_large()),
            Err(httparse::Error::Version) => return self.parse(&as_version_1_1(text).ok_or_else(malformed)?),
            _ => return Err(malformed()),
        }
        let method = parsed.method.and_then(|method| Method::from_bytes(method.as_bytes()).ok());
        let (method, target) = method.zip(parsed.path).ok_or_else(malformed)?;
        let (mut fields, spelling) = head::fields(text, parsed.headers).ok_or_else(malformed)?;
        self.is_1_1 = parsed.version == Some(1);
        self.leaves = !head::keeps_alive(&fields, self.is_1_1);
        let length;
        let (is_1_1, last) = (self.is_1_1, fields.get_all(header::TRANSFER_ENCODING).iter().next_back());
        let is_coded = is_1_1 && last.is_some_and(|last| last.as_bytes().ends_with(b"chunked"));
        (length, self.wire.decoder) = framing(&mut fields, is_1_1).map_err(|what| match what {
            ONLY_CHUNKED if is_coded => LocalResponse::text(StatusCode::NOT_IMPLEMENTED, what),
            _ => LocalResponse::bad(what),
        })?;
        self.waiting_since = None;
        let line = (method, if is_1_1 { Version::HTTP_11 } else { Version::HTTP_10 });
        let is_http = |scheme: &str| ["http", "https"].iter().any(|known| scheme.eq_ignore_ascii_case(known));
        let absolute = if target.starts_with('/') { None } else { target.split_once("://") };
        let mut request = match absolute.filter(|(scheme, _)| is_http(scheme)) {
            Some((_, rest)) => {
                let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
                let target = format!("/{}", target.strip_prefix('/').unwrap_or(target));
                Request::new(line, Some(authority), &target, fields, length)?
            }
            None => Request::new(line, None, target, fields, length)?,
        };
        request.spelling = spelling;
        Ok(request)
    }

    async fn close(&mut self) {
        let all_read = self.leaves && self.wire.decoder == Decoder::Done && self.wire.input.is_empty();
        if self.wire.transport.shutdown().await.is_ok() && !all_read {
            while poll_fn(|context| self.wire.poll_fill(context)).await == Ok(true) {
                self.wire.input.clear();
            }
        }
    }

    fn write_start(&mut self, response: &Response) {
        let (output, status) = (&mut self.wire.output, response.status);
        output.reserve(1000);
        let reason = response.spelling.reason.as_deref().or(status.canonical_reason().map(str::as_bytes));
        for part in [b"HTTP/1.1 ", status.as_str().as_bytes(), b" ", reason.unwrap_or_default(), b"\r\n"] {
            output.extend_from_slice(part);
        }
        head::write_fields(output, &response.fields, &response.spelling);
    }
}

impl Client for FromClient<'_> {
    fn side(&mut self) -> &mut dyn Side {
        &mut self.wire
    }

    fn inform(&mut self, response: Response) {
        if self.is_1_1 {
            self.write_start(&response);
            self.wire.output.extend_from_slice(b"\r\n");
        }
    }

    fn respond(&mut self, response: Response) -> Result<(), Broken> {
        self.write_start(&response);
        let wire = &mut self.wire;
        if response.status == StatusCode::SWITCHING_PROTOCOLS {
            wire.output.extend_from_slice(b"Connection: Upgrade\r\n\r\n");
            (wire.decoder, wire.encoder, self.closes) = (Decoder::UntilClose, Encoder::UntilClose, true);
            return Ok(());
        }
        if response.status == StatusCode::UPGRADE_REQUIRED && response.fields.contains_key(header::UPGRADE) {
            wire.output.extend_from_slice(b"Connection: Upgrade\r\n");
        }
        wire.encoder = match response.length {
            Length::Absent => Encoder::Counted(0),
            Length::Known(length) => {
                head::write_length(&mut wire.output, length);
                Encoder::Counted(length)
            }
            Length::Unknown if self.is_1_1 => {
                wire.output.extend_from_slice(b"Transfer-Encoding: chunked\r\n");
                Encoder::Chunked
            }
            Length::Unknown => Encoder::UntilClose,
        };
        // The rest of an unread body must never be taken for a request.
        self.closes |= self.leaves || wire.decoder != Decoder::Done || wire.encoder == Encoder::UntilClose;
        self.closes |= self.peer.thread.phase.get() != Phase::Serving || self.peer.should_move();
        wire.output.extend_from_slice(match (self.closes, self.is_1_1) {
            (true, _) => b"Connection: close\r\n\r\n",
            (false, true) => b"\r\n",
            (false, false) => b"Connection: keep-alive\r\n\r\n",
        });
        Ok(())
    }

    fn poll_gone(&mut self, context: &mut Context<'_>) -> Poll<()> {
        while self.half_closed.is_none() && self.wire.input.len() < limits::HEAD_BYTES {
            let since = *self.waiting_since.get_or_insert_with(Instant::now);
            match ready!(self.wire.poll_fill(context)) {
                Ok(true) => {}
                Ok(false) if since.elapsed() < limits::HALF_CLOSE_DELAY => {
                    self.half_closed = Some(Box::pin(tokio::time::sleep(limits::HALF_CLOSED_REQUEST)));
                }
                _ => return Poll::Ready(()),
            }
        }
        let Some(timer) = &mut self.half_closed else { return Poll::Pending };
        if !timer.is_elapsed() {
            timer.as_mut().reset(Instant::now() + limits::HALF_CLOSED_REQUEST);
        }
        timer.as_mut().poll(context)
    }
}

/// A later minor version is read as the latest that is known (RFC 9110, 2.5).
fn as_version_1_1(head: &[u8]) -> Option<Bytes> {
    let line = head.split(|byte| *byte == b'\n').next()?.trim_ascii_end();
    let (minor, start) = line.split_last().filter(|(_, start)| start.ends_with(b" HTTP/1."))?;
    (b'2'..=b'9').contains(minor).then(|| [start, b"1", &head[line.len()..]].concat().into())
}

fn malformed() -> LocalResponse {
    LocalResponse::bad("the request is not valid HTTP")
}

fn too_large() -> LocalResponse {
    LocalResponse::text(
        StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
        "the request's headers are too large or too many",
    )
}

/// Reads requests as `serve` does, but answers none.
pub(crate) async fn read_all(
    peer: &Peer,
    transport: Box<dyn Transport>,
    mut take: impl FnMut(&Request, Vec<u8>),
) {
    let (mut client, mut timer) =
        (FromClient::new(peer, transport), pin!(tokio::time::sleep(limits::HEAD_TIME)));
    while let Some(Ok(text)) =
        client.read_head(timer.as_mut(), pin!(std::future::pending()), limits::HEAD_TIME).await
        && let Ok(request) = client.parse(&text)
        && let Some(body) = crate::fuzzing::whole_body(&mut client.wire).await
    {
        take(&request, body);
        if client.leaves {
            break;
        }
    }
}
