//! What the heads of requests and responses have in common.

use std::io::Write;

use bytes::{Buf, Bytes, BytesMut};
use http::{HeaderMap, HeaderName, HeaderValue, header};

use crate::exchange::{Spelling, fields};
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
            // A copy, because the tables of HTTP/2 keep its values, which would keep the whole input.
            let head = Bytes::copy_from_slice(&input[..=end]);
            input.advance(end + 1);
            Ok(Some(head))
        }
        None if window.len() == limits::HEAD_BYTES => Err(TooLarge),
        None => {
            *searched = window.len();
            Ok(None)
        }
    }
}

pub(super) fn fields(text: &Bytes, parsed: &[httparse::Header<'_>]) -> Option<(HeaderMap, Spelling)> {
    let (mut fields, mut spelling) =
        (HeaderMap::with_capacity(parsed.len() + ADDED_FIELDS), Spelling::default());
    for field in parsed {
        let name = HeaderName::from_bytes(field.name.as_bytes()).ok()?;
        if !capitalized(&name).eq(field.name.bytes()) {
            spelling.names.push(text.slice_ref(field.name.as_bytes()));
        }
        let value =
            HeaderValue::from_maybe_shared(text.slice_ref(field.value)).or_else(|_| unfolded(field.value));
        fields.append(name, value.ok()?);
    }
    Some((fields, spelling))
}

/// Only a response can have a value on several lines (RFC 9112, 5.2).
fn unfolded(value: &[u8]) -> Result<HeaderValue, header::InvalidHeaderValue> {
    let lines: Vec<&[u8]> = value.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).collect();
    HeaderValue::from_bytes(&lines.join(&b' '))
}

fn capitalized(name: &HeaderName) -> impl Iterator<Item = u8> {
    let mut begins_word = true;
    name.as_str().bytes().map(move |byte| {
        if std::mem::replace(&mut begins_word, byte == b'-') { byte.to_ascii_uppercase() } else { byte }
    })
}

pub(super) fn keeps_alive(fields: &HeaderMap, is_1_1: bool) -> bool {
    let says = |word| fields::lists(fields, &header::CONNECTION, word);
    !says("close") && (is_1_1 || says("keep-alive"))
}

/// Names are written as they were received. The others get their usual capitals.
pub(super) fn write_fields(output: &mut Vec<u8>, fields: &HeaderMap, spelling: &Spelling) {
    for (name, value) in fields {
        match spelling.names.iter().find(|written| written.eq_ignore_ascii_case(name.as_ref())) {
            Some(written) => output.extend_from_slice(written),
            None => output.extend(capitalized(name)),
        }
        output.extend_from_slice(b": ");
        output.extend_from_slice(value.as_bytes());
        output.extend_from_slice(b"\r\n");
    }
}

pub(super) fn write_length(output: &mut Vec<u8>, length: u64) {
    let _ = write!(output, "Content-Length: {length}\r\n");
}
