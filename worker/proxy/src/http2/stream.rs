//! The two bodies of a stream.

use std::task::{Context, Poll, ready};

use bytes::Bytes;
use h2::{Reason, RecvStream, SendStream};
use http::{HeaderMap, header};

use crate::exchange::{BodyChunk, Broken, Length, Side, Source, fields};

/// Each half is there once its head has passed.
#[derive(Default)]
pub(crate) struct Stream {
    pub(super) incoming: Option<RecvStream>,
    pub(super) outgoing: Option<SendStream<Bytes>>,
    /// Whether `h2` may still hold a piece.
    pushed: bool,
}

impl Source for Stream {
    fn poll_piece(&mut self, context: &mut Context<'_>) -> Poll<Result<BodyChunk, Broken>> {
        let incoming = self.incoming.as_mut().ok_or(Broken::Closed)?;
        if let Some(bytes) = ready!(incoming.poll_data(context)).transpose().map_err(broken)? {
            let _ = incoming.flow_control().release_capacity(bytes.len());
            return Poll::Ready(Ok(if incoming.is_end_stream() {
                BodyChunk::Last(bytes)
            } else {
                BodyChunk::More(bytes)
            }));
        }
        Poll::Ready(Ok(match ready!(incoming.poll_trailers(context)).map_err(broken)? {
            Some(mut trailers) => {
                fields::clean_trailers(&mut trailers);
                BodyChunk::Trailers(Box::new(trailers))
            }
            None => BodyChunk::Last(Bytes::new()),
        }))
    }
}

impl Side for Stream {
    fn poll_room(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Broken>> {
        let outgoing = self.outgoing.as_mut().ok_or(Broken::Closed)?;
        if self.pushed {
            // `h2` takes any amount. It has capacity for another byte when the peer's window covers the rest.
            outgoing.reserve_capacity(1);
            while outgoing.capacity() == 0 {
                ready!(outgoing.poll_capacity(context)).ok_or(Broken::Closed)?.map_err(broken)?;
            }
            self.pushed = false;
        }
        Poll::Ready(Ok(()))
    }

    fn push(&mut self, piece: BodyChunk) -> Result<(), Broken> {
        let outgoing = self.outgoing.as_mut().ok_or(Broken::Closed)?;
        self.pushed = true;
        let sent = match piece {
            BodyChunk::More(bytes) if bytes.is_empty() => Ok(()),
            BodyChunk::More(bytes) => outgoing.send_data(bytes, false),
            BodyChunk::Last(bytes) => outgoing.send_data(bytes, true),
            BodyChunk::Trailers(trailers) => outgoing.send_trailers(*trailers),
        };
        sent.map_err(broken)
    }

    /// The connection's own task writes.
    fn poll_flush(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Broken>> {
        Poll::Ready(Ok(()))
    }
}

/// Removes `Content-Length`. `h2` checks that the body has this length.
pub(super) fn take_length(fields: &mut HeaderMap, body: &RecvStream) -> Result<Length, Broken> {
    Ok(match (fields::take_length(fields)?, body.is_end_stream()) {
        (None, true) => Length::Absent,
        (Some(0), true) => Length::Known(0),
        (Some(_), true) => return Err(Broken::Malformed("Content-Length does not fit the body")),
        // Trailers may follow an empty body.
        (None | Some(0), false) => Length::Unknown,
        (Some(length), false) => Length::Known(length),
    })
}

pub(super) fn put_length(fields: &mut HeaderMap, length: Length) {
    if let Length::Known(length) = length {
        fields.insert(header::CONTENT_LENGTH, length.into());
    }
}

/// `h2` gives the peer's GOAWAY as an error only to the streams above its last one (RFC 9113, 8.7).
pub(super) fn broken(error: h2::Error) -> Broken {
    if error.is_remote() && (error.is_go_away() || error.reason() == Some(Reason::REFUSED_STREAM)) {
        Broken::Unprocessed
    } else if error.is_library() {
        Broken::Malformed("it breaks the rules of HTTP/2")
    } else {
        Broken::Closed
    }
}
