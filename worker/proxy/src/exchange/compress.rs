//! Compresses responses with gzip. What the task has sent is never held back, so streams stay streams.

use std::cell::Cell;
use std::io::Write;
use std::task::{Context, Poll};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::{HeaderMap, HeaderValue, StatusCode, header};

use super::{BodyChunk, Broken, Length, Request, Response, Source, fields};
use crate::limits;

/// Higher levels gain a few percent on text, for twice the time.
const LEVEL: u32 = 3;

thread_local! {
    static RUNNING: Cell<usize> = const { Cell::new(0) };
}

pub(super) struct Compressor {
    encoder: GzEncoder<Vec<u8>>,
    /// Whether it holds input that the client cannot decode yet.
    holds_input: bool,
    trailers: Option<Box<HeaderMap>>,
}

/// The body of a task, compressed.
pub(super) struct Compressed<'a>(pub(super) &'a mut Compressor, pub(super) &'a mut dyn Source);

impl Compressor {
    /// Changes the head, if the response is to be compressed.
    pub(super) fn begin(request: &Request, response: &mut Response) -> Option<Box<Self>> {
        if !is_worth_it(response) {
            return None;
        }
        let fields = &mut response.fields;
        if !["accept-encoding", "*"].iter().any(|item| fields::lists(fields, &header::VARY, item)) {
            fields.append(header::VARY, HeaderValue::from_static("Accept-Encoding"));
        }
        if response.length.is_empty()
            || !accepts_gzip(&request.fields)
            || RUNNING.get() >= limits::COMPRESSIONS
        {
            return None;
        }
        fields.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        // These are about the bytes that the task has sent.
        fields::remove_if(fields, |name| {
            matches!(name.as_str(), "accept-ranges" | "content-digest" | "repr-digest")
        });
        let strong = fields.get(header::ETAG).filter(|tag| tag.as_bytes().starts_with(b"\""));
        if let Some(Ok(weak)) = strong.map(|tag| HeaderValue::from_bytes(&[b"W/", tag.as_bytes()].concat())) {
            fields.insert(header::ETAG, weak);
        }
        response.length = Length::Unknown;
        RUNNING.set(RUNNING.get() + 1);
        let encoder = GzEncoder::new(Vec::new(), Compression::new(LEVEL));
        Some(Box::new(Self { encoder, holds_input: false, trailers: None }))
    }

    fn output(&mut self) -> Bytes {
        std::mem::take(self.encoder.get_mut()).into()
    }
}

impl Source for Compressed<'_> {
    fn poll_piece(&mut self, context: &mut Context<'_>) -> Poll<Result<BodyChunk, Broken>> {
        let Self(this, source) = self;
        if let Some(trailers) = this.trailers.take() {
            return Poll::Ready(Ok(BodyChunk::Trailers(trailers)));
        }
        let piece = match source.poll_piece(context)? {
            Poll::Ready(piece) => piece,
            Poll::Pending if std::mem::take(&mut this.holds_input) => {
                this.encoder.flush().map_err(|_| Broken::Closed)?;
                return Poll::Ready(Ok(BodyChunk::More(this.output())));
            }
            Poll::Pending => return Poll::Pending,
        };
        if let BodyChunk::More(bytes) | BodyChunk::Last(bytes) = &piece {
            this.holds_input = true;
            this.encoder.write_all(bytes).map_err(|_| Broken::Closed)?;
        }
        if !matches!(piece, BodyChunk::More(_)) {
            this.encoder.try_finish().map_err(|_| Broken::Closed)?;
        }
        Poll::Ready(Ok(match piece {
            BodyChunk::More(_) => BodyChunk::More(this.output()),
            BodyChunk::Last(_) => BodyChunk::Last(this.output()),
            BodyChunk::Trailers(trailers) => {
                this.trailers = Some(trailers);
                BodyChunk::More(this.output())
            }
        }))
    }
}

impl Drop for Compressor {
    fn drop(&mut self) {
        RUNNING.set(RUNNING.get() - 1);
    }
}

fn is_worth_it(Response { status, fields, length, .. }: &Response) -> bool {
    let kind = fields.get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    let kind = kind.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    let is_text = (kind.starts_with("text/") && kind != "text/event-stream")
        || ["json", "xml", "javascript", "yaml", "/wasm", "/ttf", "/otf", "icon"]
            .iter()
            .any(|end| kind.ends_with(end));
    let is_short = matches!(length, Length::Known(length) if *length < limits::COMPRESSED_BYTES_MIN);
    is_text
        && !is_short
        && !kind.starts_with("application/grpc")
        && !matches!(*status, StatusCode::SWITCHING_PROTOCOLS | StatusCode::PARTIAL_CONTENT)
        && !fields.contains_key(header::CONTENT_ENCODING)
        && !fields::lists(fields, &header::CACHE_CONTROL, "no-transform")
}

/// RFC 9110, 12.5.3.
fn accepts_gzip(fields: &HeaderMap) -> bool {
    let verdict = |coding: &str| {
        let items = fields.get_all(header::ACCEPT_ENCODING).iter().flat_map(|value| value.to_str());
        items.flat_map(|value| value.split(',')).find_map(|item| {
            let (name, weight) = item.split_once(';').unwrap_or((item, "q=1"));
            name.trim()
                .eq_ignore_ascii_case(coding)
                .then(|| weight.bytes().any(|digit| (b'1'..=b'9').contains(&digit)))
        })
    };
    verdict("gzip").or_else(|| verdict("*")).unwrap_or(false)
}
