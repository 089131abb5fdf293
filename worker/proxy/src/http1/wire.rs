//! One connection of HTTP/1, to a client or to a task. It holds buffers only while they have bytes.

use std::cell::RefCell;
use std::io::{ErrorKind, IoSlice, Write};
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWrite};

use super::decoder::Decoder;
use super::head;
use crate::exchange::{BodyChunk, Broken, Side, Source, Spelling, Transport};
use crate::limits;

/// Up to this size, bytes are copied, so that they hold no large buffer and are written together.
const SMALL: usize = 16 * 1024;

const WRONG_LENGTH: Broken = Broken::Malformed("the body does not have its length");

thread_local! {
    /// All reads of a thread go here first.
    static SCRATCH: RefCell<BytesMut> = RefCell::default();
}

pub(crate) struct Http1Connection {
    pub(super) transport: Box<dyn Transport>,
    pub(super) input: BytesMut,
    pub(super) decoder: Decoder,
    pub(super) encoder: Encoder,
    /// What is to be written is `output` from `written` on, then `large`, then `tail`.
    pub(super) output: Vec<u8>,
    written: usize,
    large: Bytes,
    tail: &'static [u8],
    unflushed: bool,
    shut_down_next: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoder {
    /// So many bytes are left.
    Counted(u64),
    Chunked,
    UntilClose,
}

impl Http1Connection {
    pub(super) fn new(transport: Box<dyn Transport>) -> Self {
        Self {
            transport,
            input: BytesMut::new(),
            decoder: Decoder::Done,
            encoder: Encoder::Counted(0),
            output: Vec::new(),
            written: 0,
            large: Bytes::new(),
            tail: b"",
            unflushed: false,
            shut_down_next: false,
        }
    }

    /// Adds to `input`. Returns false at its end.
    pub(super) fn poll_fill(&mut self, context: &mut Context<'_>) -> Poll<Result<bool, Broken>> {
        if self.input.is_empty() {
            self.input = BytesMut::new();
        }
        SCRATCH.with_borrow_mut(|scratch| {
            scratch.clear();
            scratch.reserve(limits::READ_BYTES);
            let count = match ready!(pin!(self.transport.read_buf(scratch)).poll(context)) {
                Ok(count) => count,
                // Many clients close TLS without notice. The framing shows whether anything is missing.
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => 0,
                Err(_) => return Poll::Ready(Err(Broken::Closed)),
            };
            if count > SMALL && self.input.is_empty() {
                self.input = std::mem::take(scratch);
            } else {
                self.input.extend_from_slice(scratch);
            }
            Poll::Ready(Ok(count > 0))
        })
    }

    fn queue(&mut self, bytes: Bytes, last: bool) -> Result<(), Broken> {
        let mut tail: &[u8] = b"";
        match &mut self.encoder {
            Encoder::Counted(left) => {
                *left = left.checked_sub(bytes.len() as u64).ok_or(WRONG_LENGTH)?;
                if last && *left > 0 {
                    return Err(WRONG_LENGTH);
                }
            }
            Encoder::Chunked if bytes.is_empty() => tail = if last { b"0\r\n\r\n" } else { b"" },
            Encoder::Chunked => {
                let _ = write!(self.output, "{:x}\r\n", bytes.len());
                tail = if last { b"\r\n0\r\n\r\n" } else { b"\r\n" };
            }
            Encoder::UntilClose => self.shut_down_next = last,
        }
        if bytes.len() > SMALL {
            (self.large, self.tail) = (bytes, tail);
        } else {
            self.output.extend_from_slice(&bytes);
            self.output.extend_from_slice(tail);
        }
        Ok(())
    }

    fn advance(&mut self, count: usize) {
        let of_output = count.min(self.output.len() - self.written);
        let of_large = (count - of_output).min(self.large.len());
        self.written += of_output;
        self.large.advance(of_large);
        self.tail = &self.tail[count - of_output - of_large..];
    }
}

impl Source for Http1Connection {
    fn poll_piece(&mut self, context: &mut Context<'_>) -> Poll<Result<BodyChunk, Broken>> {
        loop {
            if let Some(piece) = self.decoder.next(&mut self.input)? {
                return Poll::Ready(Ok(piece));
            }
            if !ready!(self.poll_fill(context))? {
                if self.decoder != Decoder::UntilClose {
                    return Poll::Ready(Err(Broken::Closed));
                }
                self.decoder = Decoder::Done;
            }
        }
    }
}

impl Side for Http1Connection {
    fn poll_room(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Broken>> {
        if self.unflushed || !self.large.is_empty() || self.output.len() >= 4 * SMALL {
            return self.poll_flush(context);
        }
        Poll::Ready(Ok(()))
    }

    fn push(&mut self, piece: BodyChunk) -> Result<(), Broken> {
        match piece {
            BodyChunk::More(bytes) => self.queue(bytes, false),
            BodyChunk::Last(bytes) => self.queue(bytes, true),
            BodyChunk::Trailers(trailers) if self.encoder == Encoder::Chunked => {
                self.output.extend_from_slice(b"0\r\n");
                head::write_fields(&mut self.output, &trailers, &Spelling::default());
                self.output.extend_from_slice(b"\r\n");
                Ok(())
            }
            BodyChunk::Trailers(_) => self.queue(Bytes::new(), true),
        }
    }

    fn poll_flush(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Broken>> {
        loop {
            let parts = [&self.output[self.written..], &self.large, self.tail];
            if parts.iter().all(|part| part.is_empty()) {
                break;
            }
            self.unflushed = true;
            let transport = Pin::new(&mut self.transport);
            let written = match parts {
                [output, [], []] => transport.poll_write(context, output),
                _ => transport.poll_write_vectored(context, &parts.map(IoSlice::new)),
            };
            self.advance(ready!(written).ok().filter(|count| *count > 0).ok_or(Broken::Closed)?);
        }
        if self.unflushed {
            (self.output, self.written, self.large) = (Vec::new(), 0, Bytes::new());
            ready!(Pin::new(&mut self.transport).poll_flush(context)).map_err(|_| Broken::Closed)?;
            self.unflushed = false;
        }
        if self.shut_down_next {
            ready!(Pin::new(&mut self.transport).poll_shutdown(context)).map_err(|_| Broken::Closed)?;
            self.shut_down_next = false;
        }
        Poll::Ready(Ok(()))
    }
}
