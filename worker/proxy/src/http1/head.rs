//! What the heads of requests and responses have in common.

use std::io::Write;

use bytes::{Bytes, BytesMut};
use http::{HeaderMap, HeaderName, HeaderValue, header};

use crate::exchange::fields;
use crate::limits;

/// Room for the fields that the proxy adds.
const ADDED_FIELDS: usize = 6;

pub(super) struct TooLarge;

/// Removes all up to the first empty line from the input. `searched` keeps a head that comes byte by byte
/// from being searched again and again.
pub(super) fn take(input: &mut BytesMut, searched: &mut usize) -> Result<Option<Bytes>, TooLarge> {
    let window = &input[..input.len().min(limits::HEAD_BYTES)];
    let mut line_ends = memchr::memchr_iter(b'\n', &window[*searched..]).map(|at| at + *searched);
    match line_ends.find(|at| matches!(window[..*at], [.., b'\n'] | [.., b'\n', b'\r'])) {
        Some(end) => {
            *searched = 0;
            Ok(Some(input.split_to(end + 1).freeze()))
        }
        None if window.len() == limits::HEAD_BYTES => Err(TooLarge),
        None => {
            *searched = window.len();
            Ok(None)
        }
    }
}

pub(super) fn fields(text: &Bytes, parsed: &[httparse::Header<'_>]) -> Option<HeaderMap> {
    let mut fields = HeaderMap::with_capacity(parsed.len() + ADDED_FIELDS);
    for field in parsed {
        let name = HeaderName::from_bytes(field.name.as_bytes()).ok()?;
        fields.append(name, HeaderValue::from_maybe_shared(text.slice_ref(field.value)).ok()?);
    }
    Some(fields)
}

pub(super) fn keeps_alive(fields: &HeaderMap, is_1_1: bool) -> bool {
    let says = |word| fields::lists(fields, &header::CONNECTION, word);
    !says("close") && (is_1_1 || says("keep-alive"))
}

/// Names get their usual capitals, since some programs know no other spelling.
pub(super) fn write_fields(output: &mut Vec<u8>, fields: &HeaderMap) {
    for (name, value) in fields {
        let mut begins_word = true;
        output.extend(name.as_str().bytes().map(|byte| {
            if std::mem::replace(&mut begins_word, byte == b'-') { byte.to_ascii_uppercase() } else { byte }
        }));
        output.extend_from_slice(b": ");
        output.extend_from_slice(value.as_bytes());
        output.extend_from_slice(b"\r\n");
    }
}

pub(super) fn write_length(output: &mut Vec<u8>, length: u64) {
    let _ = write!(output, "Content-Length: {length}\r\n");
}
