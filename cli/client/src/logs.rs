//! Reads log streams: Docker's multiplexed frames, or the raw output of a terminal.

use bytes::{Buf, Bytes, BytesMut};
use http::Response;
use http::header::CONTENT_TYPE;
use http_body_util::BodyExt;
use hyper::body::Incoming;

use crate::failure::Failure;

/// Length of a frame's header: channel, three zeros, length as big-endian u32 (Docker's stdcopy).
const HEADER_BYTES: usize = 8;
/// Maximum frame length accepted, in bytes. A longer one means that the stream is not framed.
const FRAME_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The output stream that a piece of a log comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Channel {
    Out,
    Error,
}

/// Content type of the output of a container with a terminal, which has no frames.
const RAW: &str = "application/vnd.docker.raw-stream";

/// Splits a log stream into pieces.
#[derive(Debug)]
pub struct LogReader {
    body: Incoming,
    frames: Frames,
    raw: bool,
}

impl LogReader {
    /// Reads a framed body.
    pub fn new(body: Incoming) -> Self {
        Self { body, frames: Frames::default(), raw: false }
    }

    /// Reads a framed or raw body, depending on the response's content type.
    pub fn of(answer: Response<Incoming>) -> Self {
        let raw = answer.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == RAW);
        Self { raw, ..Self::new(answer.into_body()) }
    }

    /// Whether it is the output of a terminal, in which everything counts as standard output.
    pub fn is_raw(&self) -> bool {
        self.raw
    }

    /// The next piece; `None` at the end of the log.
    pub async fn next(&mut self) -> Result<Option<(Channel, Bytes)>, Failure> {
        loop {
            let piece = if self.raw { self.frames.lines() } else { self.frames.next_frame()? };
            if piece.is_some() {
                return Ok(piece);
            }
            match self.body.frame().await {
                None if self.raw => return Ok(self.frames.rest()),
                None => return Ok(None),
                Some(Err(error)) => return Err(Failure::operation("the log was interrupted", error)),
                Some(Ok(frame)) => self.frames.push(&frame.into_data().unwrap_or_default()),
            }
        }
    }
}

/// Buffer that collects bytes and returns them as frames or whole lines.
#[derive(Debug, Default)]
pub struct Frames(BytesMut);

impl Frames {
    /// Appends received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    /// All whole lines received so far, for raw output.
    fn lines(&mut self) -> Option<(Channel, Bytes)> {
        let end = self.0.iter().rposition(|&byte| byte == b'\n')?;
        Some((Channel::Out, self.0.split_to(end + 1).freeze()))
    }

    /// The last line of raw output if it has no newline.
    fn rest(&mut self) -> Option<(Channel, Bytes)> {
        let rest = self.0.split().freeze();
        (!rest.is_empty()).then_some((Channel::Out, rest))
    }

    /// The next frame, if it is complete.
    pub fn next_frame(&mut self) -> Result<Option<(Channel, Bytes)>, Failure> {
        let Some(&[kind, _, _, _, a, b, c, d]) = self.0.first_chunk::<HEADER_BYTES>() else {
            return Ok(None);
        };
        let length = usize::try_from(u32::from_be_bytes([a, b, c, d])).unwrap_or(usize::MAX);
        if kind > 3 || length > FRAME_BYTES_MAX {
            return Err(Failure::operation("the log cannot be read", "it is not a multiplexed stream"));
        }
        if self.0.len() < HEADER_BYTES + length {
            return Ok(None);
        }
        self.0.advance(HEADER_BYTES);
        let payload = self.0.split_to(length).freeze();
        match kind {
            0 | 1 => Ok(Some((Channel::Out, payload))),
            2 => Ok(Some((Channel::Error, payload))),
            _ => Err(Failure::daemon(500, String::from_utf8_lossy(&payload).trim())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_come_out_whole() {
        let mut frames = Frames::default();
        frames.push(&[1, 0, 0, 0, 0, 0]);
        assert!(frames.next_frame().unwrap().is_none());
        frames.push(b"\0\x03on");
        assert!(frames.next_frame().unwrap().is_none());
        frames.push(b"e\x02\0\0\0\0\0\0\x01x");
        assert_eq!(frames.next_frame().unwrap(), Some((Channel::Out, Bytes::from_static(b"one"))));
        assert_eq!(frames.next_frame().unwrap(), Some((Channel::Error, Bytes::from_static(b"x"))));
        assert!(frames.next_frame().unwrap().is_none());
    }

    #[test]
    fn what_a_terminal_wrote_comes_in_whole_lines() {
        let mut frames = Frames::default();
        frames.push(b"one\r\ntw");
        assert_eq!(frames.lines(), Some((Channel::Out, Bytes::from_static(b"one\r\n"))));
        assert_eq!(frames.lines(), None);
        frames.push(b"o\r\nthree\nfo");
        assert_eq!(frames.lines(), Some((Channel::Out, Bytes::from_static(b"two\r\nthree\n"))));
        assert_eq!(frames.rest(), Some((Channel::Out, Bytes::from_static(b"fo"))));
        assert_eq!(frames.rest(), None);
    }

    #[test]
    fn what_is_no_stream_is_refused() {
        let mut frames = Frames::default();
        frames.push(b"plain text");
        assert!(frames.next_frame().is_err());
        let mut frames = Frames::default();
        frames.push(b"\x03\0\0\0\0\0\0\x03bad");
        assert!(frames.next_frame().unwrap_err().to_string().contains("bad"));
    }
}
