//! Finds the end of a body, and takes chunks apart.

use bytes::{Buf, Bytes, BytesMut};
use http::{HeaderMap, header};

use super::head;
use crate::exchange::{BodyChunk, Broken, Length, fields};
use crate::limits;

pub(super) const ONLY_CHUNKED: &str = "Transfer-Encoding can only be chunked";
const BAD_TRAILERS: Broken = Broken::Malformed("the trailers are not valid");
const BAD_SIZE: Broken = Broken::Malformed("the size of a chunk is not valid");

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decoder {
    Done,
    /// So many bytes are left.
    Counted(u64),
    UntilClose,
    ChunkSize,
    Chunk(u64),
    ChunkEnd,
    /// So many bytes were searched for their end.
    Trailers(usize),
}

impl Decoder {
    pub(super) fn counted(length: u64) -> Self {
        if length == 0 { Self::Done } else { Self::Counted(length) }
    }

    /// Returns `None` if it needs more input.
    pub(super) fn next(&mut self, input: &mut BytesMut) -> Result<Option<BodyChunk>, Broken> {
        loop {
            match *self {
                Self::Done => return Ok(Some(BodyChunk::Last(Bytes::new()))),
                _ if input.is_empty() => return Ok(None),
                Self::UntilClose => return Ok(Some(BodyChunk::More(take(input, u64::MAX)))),
                Self::Counted(left) => {
                    let bytes = take(input, left);
                    *self = Self::counted(left - bytes.len() as u64);
                    return Ok(Some(if *self == Self::Done {
                        BodyChunk::Last(bytes)
                    } else {
                        BodyChunk::More(bytes)
                    }));
                }
                Self::ChunkSize => match chunk_size(input)? {
                    Some(0) => *self = Self::Trailers(0),
                    Some(size) => *self = Self::Chunk(size),
                    None => return Ok(None),
                },
                Self::Chunk(left) => {
                    let bytes = take(input, left);
                    let left = left - bytes.len() as u64;
                    *self = if left == 0 { Self::ChunkEnd } else { Self::Chunk(left) };
                    return Ok(Some(BodyChunk::More(bytes)));
                }
                Self::ChunkEnd | Self::Trailers(_) if input.starts_with(b"\r\n") => {
                    input.advance(2);
                    *self = if *self == Self::ChunkEnd { Self::ChunkSize } else { Self::Done };
                }
                Self::ChunkEnd | Self::Trailers(_) if input[..] == *b"\r" => return Ok(None),
                Self::ChunkEnd => return Err(Broken::Malformed("a chunk is longer than it says")),
                Self::Trailers(searched) => return self.trailers(input, searched),
            }
        }
    }

    fn trailers(&mut self, input: &mut BytesMut, mut searched: usize) -> Result<Option<BodyChunk>, Broken> {
        if input.starts_with(b"\n") {
            return Err(BAD_TRAILERS);
        }
        let Some(text) = head::take(input, &mut searched).map_err(|_| BAD_TRAILERS)? else {
            *self = Self::Trailers(searched);
            return Ok(None);
        };
        let mut parsed = [httparse::EMPTY_HEADER; limits::FIELDS];
        let Ok(httparse::Status::Complete((_, parsed))) = httparse::parse_headers(&text, &mut parsed) else {
            return Err(BAD_TRAILERS);
        };
        let (mut trailers, _) =
            head::fields(&text, parsed).filter(|_| text.ends_with(b"\r\n\r\n")).ok_or(BAD_TRAILERS)?;
        fields::clean_trailers(&mut trailers);
        *self = Self::Done;
        Ok(Some(BodyChunk::Trailers(Box::new(trailers))))
    }
}

fn take(input: &mut BytesMut, at_most: u64) -> Bytes {
    match usize::try_from(at_most) {
        Ok(count) if count < input.len() => input.split_to(count).freeze(),
        _ => std::mem::take(input).freeze(),
    }
}

/// The line must end with CRLF. Proxies that differ about a bare LF in it can be used for smuggling.
fn chunk_size(input: &mut BytesMut) -> Result<Option<u64>, Broken> {
    let Some(end) = input.iter().take(limits::CHUNK_LINE_BYTES).position(|byte| *byte == b'\n') else {
        return if input.len() < limits::CHUNK_LINE_BYTES { Ok(None) } else { Err(BAD_SIZE) };
    };
    let line = input[..end].strip_suffix(b"\r").ok_or(BAD_SIZE)?;
    let (digits, rest) = line.split_at(line.iter().take_while(|byte| byte.is_ascii_hexdigit()).count());
    let controls = rest.iter().any(|byte| byte.is_ascii_control() && *byte != b'\t');
    let plain = !controls && matches!(rest.trim_ascii_start().first(), None | Some(b';'));
    let size = str::from_utf8(digits).ok().and_then(|digits| u64::from_str_radix(digits, 16).ok());
    let size = size.filter(|_| plain).ok_or(BAD_SIZE)?;
    input.advance(end + 1);
    Ok(Some(size))
}

/// Reads how the body is framed, and removes `Content-Length`. What has two readings is refused
/// (RFC 9112, 6).
pub(super) fn framing(fields: &mut HeaderMap, is_1_1: bool) -> Result<(Length, Decoder), &'static str> {
    let length = fields::take_length(fields).map_err(|_| "Content-Length is not one number")?;
    let mut codings = fields.get_all(header::TRANSFER_ENCODING).iter();
    match (codings.next(), length) {
        (None, None) => Ok((Length::Absent, Decoder::Done)),
        (None, Some(length)) => Ok((Length::Known(length), Decoder::counted(length))),
        (Some(_), Some(_)) => Err("there is both Content-Length and Transfer-Encoding"),
        (Some(coding), None) => {
            let chunked =
                is_1_1 && coding.as_bytes().eq_ignore_ascii_case(b"chunked") && codings.next().is_none();
            chunked.then_some((Length::Unknown, Decoder::ChunkSize)).ok_or(ONLY_CHUNKED)
        }
    }
}
