//! A connection to a task.

use std::mem::MaybeUninit;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http::{Method, StatusCode, header};

use super::decoder::{Decoder, framing};
use super::head;
use super::wire::{Encoder, Http1Connection};
use crate::exchange::{Broken, Length, Request, Response, Transport, fields};
use crate::limits;

pub(crate) struct ToTask {
    pub(crate) wire: Http1Connection,
    searched: usize,
    head_only: bool,
    wants_upgrade: bool,
    keeps_alive: bool,
}

impl ToTask {
    pub(crate) fn new(transport: Box<dyn Transport>) -> Self {
        Self {
            wire: Http1Connection::new(transport),
            searched: 0,
            head_only: false,
            wants_upgrade: false,
            keeps_alive: false,
        }
    }

    /// Bytes after a response would be taken for the next client's response.
    pub(crate) fn is_reusable(&self) -> bool {
        self.keeps_alive && self.wire.decoder == Decoder::Done && self.wire.input.is_empty()
    }

    pub(crate) fn is_quiet(&self, certainly: bool) -> bool {
        self.wire.transport.is_quiet(certainly)
    }

    pub(crate) fn send(&mut self, request: &Request) {
        (self.head_only, self.wants_upgrade) = (request.method == Method::HEAD, request.upgrade.is_some());
        let (output, [slash, target]) = (&mut self.wire.output, request.target());
        output.reserve(1000);
        for part in [request.method.as_str(), " ", slash, target, " HTTP/1.1\r\nHost: "] {
            output.extend_from_slice(part.as_bytes());
        }
        output.extend_from_slice(request.authority.as_bytes());
        output.extend_from_slice(b"\r\n");
        head::write_fields(output, &request.fields, &request.spelling);
        if let Some(protocol) = &request.upgrade {
            output.extend([b"Connection: Upgrade\r\nUpgrade: ", protocol.as_bytes(), b"\r\n"].concat());
        }
        self.wire.encoder = Encoder::Counted(0);
        match request.length {
            // Some servers refuse these methods without a length.
            Length::Absent if matches!(request.method, Method::POST | Method::PUT | Method::PATCH) => {
                head::write_length(output, 0);
            }
            Length::Absent => {}
            Length::Known(length) => {
                head::write_length(output, length);
                self.wire.encoder = Encoder::Counted(length);
            }
            Length::Unknown => {
                output.extend_from_slice(b"Transfer-Encoding: chunked\r\n");
                self.wire.encoder = Encoder::Chunked;
            }
        }
        output.extend_from_slice(b"\r\n");
    }

    pub(crate) fn poll_head(&mut self, context: &mut Context<'_>) -> Poll<Result<Response, Broken>> {
        loop {
            if let Some(text) = head::take(&mut self.wire.input, &mut self.searched)
                .map_err(|_| Broken::Malformed("its head is larger than 64 KiB"))?
            {
                return Poll::Ready(self.parse(&text).map_err(Broken::Malformed));
            }
            // A task that speaks another protocol may never send an empty line.
            let speaks_http = self.wire.input.iter().zip(b"HTTP/").all(|(got, wanted)| got == wanted);
            if !speaks_http {
                return Poll::Ready(Err(Broken::Malformed(
                    "it does not begin with HTTP/; does the task expect TLS?",
                )));
            }
            if !ready!(self.wire.poll_fill(context))? {
                return Poll::Ready(Err(Broken::Closed));
            }
        }
    }

    fn parse(&mut self, text: &Bytes) -> Result<Response, &'static str> {
        let (Response { status, mut fields, spelling, .. }, is_1_1) = read_head(text)?;
        let (mut length, mut decoder) = framing(&mut fields, is_1_1)?;
        self.keeps_alive = head::keeps_alive(&fields, is_1_1);
        let protocol = fields.get(header::UPGRADE).cloned();
        fields::remove_hop_by_hop(&mut fields);
        if let Some(protocol) = protocol.clone().filter(|_| status == StatusCode::UPGRADE_REQUIRED) {
            fields.insert(header::UPGRADE, protocol);
        }
        if status == StatusCode::SWITCHING_PROTOCOLS {
            fields.insert(
                header::UPGRADE,
                protocol
                    .filter(|_| self.wants_upgrade)
                    .ok_or("it changes to a protocol that was not asked for")?,
            );
            (length, decoder, self.wire.encoder) =
                (Length::Unknown, Decoder::UntilClose, Encoder::UntilClose);
        } else if status.is_informational() || status == StatusCode::NO_CONTENT {
            self.keeps_alive &= length.is_empty();
            (length, decoder) = (Length::Absent, Decoder::Done);
        } else if self.head_only || status == StatusCode::NOT_MODIFIED {
            if let Length::Known(length) = length {
                fields.insert(header::CONTENT_LENGTH, length.into());
            }
            (length, decoder) = (Length::Absent, Decoder::Done);
        } else if length == Length::Absent {
            (length, decoder) = (Length::Unknown, Decoder::UntilClose);
        }
        self.keeps_alive &= decoder != Decoder::UntilClose;
        self.wire.decoder = decoder;
        Ok(Response { status, fields, length, spelling })
    }
}

/// Also returns whether it is HTTP/1.1. A proxy must mend spaces before a colon and folded lines (RFC 9112, 5.1 and 5.2).
fn read_head(text: &Bytes) -> Result<(Response, bool), &'static str> {
    let mut room = [const { MaybeUninit::uninit() }; limits::RESPONSE_FIELDS];
    let mut parsed = httparse::Response::new(&mut []);
    let outcome = httparse::ParserConfig::default()
        .allow_spaces_after_header_name_in_responses(true)
        .allow_obsolete_multiline_headers_in_responses(true)
        .allow_multiple_spaces_in_response_status_delimiters(true)
        .parse_response_with_uninit_headers(&mut parsed, text, &mut room);
    let (bad_line, bad_header) =
        ("its status line is not valid", "a header has a character that is not allowed");
    match outcome {
        Ok(httparse::Status::Complete(_)) => {}
        Err(httparse::Error::TooManyHeaders) => return Err("it has more than 1000 headers"),
        Err(httparse::Error::HeaderName | httparse::Error::HeaderValue) => return Err(bad_header),
        _ => return Err(bad_line),
    }
    let status = parsed.code.and_then(|code| StatusCode::from_u16(code).ok()).ok_or(bad_line)?;
    let (fields, mut spelling) = head::fields(text, parsed.headers).ok_or(bad_header)?;
    let reason =
        parsed.reason.filter(|reason| !reason.is_empty() && Some(*reason) != status.canonical_reason());
    spelling.reason = reason.map(|reason| text.slice_ref(reason.as_bytes()));
    Ok((Response { status, fields, length: Length::Absent, spelling }, parsed.version == Some(1)))
}
