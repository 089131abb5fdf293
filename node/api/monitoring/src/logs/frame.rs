//! Encodes log lines as frames of Docker's stdcopy format: an 8-byte header, then the text.

use bytes::{BufMut, Bytes, BytesMut};
use skep_api_base::host::error::HostError;
use skep_api_base::host::logs::{LogLine, LogOrigin};
use skep_model::Timestamp;
use skep_rest::rfc3339;

use super::request::LogRequest;

const STDOUT: u8 = 1;
const STDERR: u8 = 2;
const SYSTEM_ERROR: u8 = 3;
/// Length of a frame's header: one byte for the stream, three zeros, and the length as a big-endian u32.
const HEADER_BYTES: usize = 8;

/// A line with its timestamp and details in front, if requested.
pub(crate) fn prefixed(request: &LogRequest, attributes: &str, line: &LogLine) -> Bytes {
    if !request.timestamps && !request.details {
        return line.text.clone();
    }
    let mut text = BytesMut::new();
    if request.timestamps {
        text.put_slice(rfc3339(Timestamp::from_nanos(line.at_ns)).as_bytes());
        text.put_u8(b' ');
    }
    if request.details {
        text.put_slice(attributes.as_bytes());
        text.put_u8(b' ');
    }
    text.put_slice(&line.text);
    text.freeze()
}

/// A text as a frame of its output stream.
pub fn framed(origin: LogOrigin, text: &[u8]) -> Bytes {
    match origin {
        LogOrigin::Stdout => frame(STDOUT, text),
        LogOrigin::Stderr => frame(STDERR, text),
    }
}

/// A frame with the reason why a log was interrupted. Clients show it as an error of the daemon.
pub(crate) fn failure(error: &HostError) -> Bytes {
    frame(SYSTEM_ERROR, format!("Error grabbing logs: {error}\n").as_bytes())
}

fn frame(kind: u8, text: &[u8]) -> Bytes {
    let mut out = BytesMut::with_capacity(HEADER_BYTES + text.len());
    out.put_slice(&[kind, 0, 0, 0]);
    out.put_u32(u32::try_from(text.len()).unwrap_or(u32::MAX));
    out.put_slice(text);
    out.freeze()
}
