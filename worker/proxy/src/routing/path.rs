//! The normal form of paths. A route is chosen by it.

use std::borrow::Cow;
use std::fmt::Write;

/// A route's path as the proxy compares it: in normal form, and without a slash at its end. Two routes of a
/// host conflict if this is the same.
pub fn normal_prefix(path: &str) -> Result<String, String> {
    if path.is_empty() {
        return Ok(String::new());
    }
    let normal = normal(path).ok_or_else(|| {
        format!("the path {path:?} is not valid: begin it with /, and write ?, #, % and spaces as escapes")
    })?;
    Ok(normal.trim_end_matches('/').to_owned())
}

/// Resolves needless escapes, dot segments and empty segments (RFC 3986, 6.2.2). `%2F` is kept.
pub(crate) fn normal(path: &str) -> Option<Cow<'_, str>> {
    if !path.starts_with('/') {
        return None;
    }
    let plain = |byte: u8| byte.is_ascii_graphic() && !matches!(byte, b'%' | b'?' | b'#');
    let suspect = |pair: &[u8]| matches!(pair, b"//" | b"/.");
    if path.bytes().all(plain) && !path.as_bytes().windows(2).any(suspect) {
        return Some(Cow::Borrowed(path));
    }
    Some(Cow::Owned(without_dots(&with_normal_escapes(path)?)))
}

/// How a server reads a normal path if it takes `%2F` and `\` for slashes, or ignores `;` and what follows
/// in a segment. `None` if that makes no difference.
pub(crate) fn lenient(path: &str) -> Option<String> {
    if !path.bytes().any(|byte| matches!(byte, b'%' | b'\\' | b';')) {
        return None;
    }
    Some(without_dots(&bare_segments(path))).filter(|lenient| lenient != path)
}

/// Whether any server may find a segment `.` or `..` in a path.
pub(crate) fn has_dots(path: &str) -> bool {
    with_normal_escapes(path)
        .is_none_or(|path| bare_segments(&path).split('/').any(|it| matches!(it, "." | "..")))
}

fn bare_segments(path: &str) -> String {
    let slashed = path.replace("%2F", "/").replace("%5C", "/").replace('\\', "/");
    Vec::from_iter(slashed.split('/').filter_map(|segment| segment.split(';').next())).join("/")
}

fn with_normal_escapes(path: &str) -> Option<String> {
    let mut normal = String::with_capacity(path.len());
    let mut bytes = path.bytes();
    while let Some(byte) = bytes.next() {
        let (byte, escape) = match byte {
            b'%' => {
                let mut digit = || char::from(bytes.next()?).to_digit(16);
                let byte = (digit()? * 16 + digit()?) as u8;
                (byte, !byte.is_ascii_alphanumeric() && !b"-._~".contains(&byte))
            }
            ..=b' ' | 0x7f | b'?' | b'#' => return None,
            _ => (byte, !byte.is_ascii()),
        };
        if escape {
            write!(normal, "%{byte:02X}").ok()?;
        } else {
            normal.push(char::from(byte));
        }
    }
    Some(normal)
}

fn without_dots(path: &str) -> String {
    let mut normal = String::with_capacity(path.len());
    for segment in path.split('/') {
        match segment {
            "" | "." => {}
            ".." => normal.truncate(normal.rfind('/').unwrap_or(0)),
            _ => normal.extend(["/", segment]),
        }
    }
    if matches!(path.rsplit('/').next(), Some("" | "." | "..")) {
        normal.push('/');
    }
    normal
}
