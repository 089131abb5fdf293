//! A client's connection.

use std::future::poll_fn;
use std::io::Cursor;
use std::mem::MaybeUninit;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes};
use http::{Method, StatusCode, Version};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, Sleep};

use super::decoder::{Decoder, framing};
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
}

pub(crate) async fn serve(peer: Rc<Peer>, transport: Box<dyn Transport>) {
    let mut client = FromClient {
        peer: &peer,
        wire: Http1Connection::new(transport),
        is_1_1: true,
        leaves: false,
        closes: false,
    };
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
        let outcome = match text.and_then(|text| client.parse(&text)) {
            Ok(mut request) => exchange::serve(&peer, &mut client, &mut request, timer.as_mut()).await,
            Err(answer) => {
                (client.closes, client.leaves) = (true, false);
                exchange::refuse(&peer, &mut client, answer, timer.as_mut()).await
            }
        };
        if outcome.is_err() {
            return;
        }
    }
    let _ = Box::pin(tokio::time::timeout(limits::LINGER, client.close())).await;
}

impl FromClient<'_> {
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
            _ => return Err(malformed()),
        }
        let method = parsed.method.and_then(|method| Method::from_bytes(method.as_bytes()).ok());
        let (method, target) = method.zip(parsed.path).ok_or_else(malformed)?;
        let mut fields = head::fields(text, parsed.headers).ok_or_else(malformed)?;
        self.is_1_1 = parsed.version == Some(1);
        self.leaves = !head::keeps_alive(&fields, self.is_1_1);
        let length;
        (length, self.wire.decoder) = framing(&mut fields, self.is_1_1).map_err(LocalResponse::bad)?;
        let line = (method, if self.is_1_1 { Version::HTTP_11 } else { Version::HTTP_10 });
        let absolute = target.strip_prefix("http://").or_else(|| target.strip_prefix("https://"));
        let Some(rest) = absolute else { return Request::new(line, None, target, fields, length) };
        let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        // The normal form of the path has only one of the slashes.
        Request::new(line, Some(authority), &format!("/{target}"), fields, length)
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
        for part in ["HTTP/1.1 ", status.as_str(), " ", status.canonical_reason().unwrap_or_default(), "\r\n"]
        {
            output.extend_from_slice(part.as_bytes());
        }
        head::write_fields(output, &response.fields);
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
        self.closes |= self.peer.thread.phase.get() != Phase::Serving;
        wire.output.extend_from_slice(match (self.closes, self.is_1_1) {
            (true, _) => b"Connection: close\r\n\r\n",
            (false, true) => b"\r\n",
            (false, false) => b"Connection: keep-alive\r\n\r\n",
        });
        Ok(())
    }

    fn poll_gone(&mut self, context: &mut Context<'_>) -> Poll<()> {
        while self.wire.input.len() < limits::HEAD_BYTES {
            if ready!(self.wire.poll_fill(context)) != Ok(true) {
                return Poll::Ready(());
            }
        }
        Poll::Pending
    }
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
