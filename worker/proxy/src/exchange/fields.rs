//! Reads, removes and adds the fields that concern a proxy.

use std::net::{IpAddr, SocketAddr};

use http::{HeaderMap, HeaderName, HeaderValue, Version, header};

use super::{Broken, LocalResponse, Peer, Request};
use crate::routing::Routing;

static FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
static HOST: HeaderName = HeaderName::from_static("x-forwarded-host");
static REAL_IP: HeaderName = HeaderName::from_static("x-real-ip");
pub(super) static PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
pub(super) static PREFIX: HeaderName = HeaderName::from_static("x-forwarded-prefix");

/// RFC 9110, 7.6.1.
pub(crate) fn is_hop_by_hop(name: &HeaderName) -> bool {
    matches!(
        name.as_str(),
        "connection"
            | "keep-alive"
            | "proxy-connection"
            | "te"
            | "transfer-encoding"
            | "upgrade"
            | "http2-settings"
    )
}

pub(crate) fn remove_hop_by_hop(fields: &mut HeaderMap) {
    let named = fields.get_all(header::CONNECTION).iter().flat_map(items);
    let named = named.filter(|item| !item.eq_ignore_ascii_case(b"keep-alive"));
    for name in named.filter_map(|item| HeaderName::from_bytes(item).ok()).collect::<Vec<_>>() {
        fields.remove(name);
    }
    remove_if(fields, is_hop_by_hop);
}

/// Removes the trailers that would mean something to a reader who merges them into the head.
pub(crate) fn clean_trailers(trailers: &mut HeaderMap) {
    remove_if(trailers, |name| {
        is_hop_by_hop(name) || tells_origin(name) || matches!(name.as_str(), "content-length" | "host")
    });
}

/// The class of HTTP statuses that a failed gRPC call maps to, by google/rpc/code.proto. The fields are its trailers,
/// or its head if it has no body.
pub(super) fn grpc_failure(fields: &HeaderMap) -> Option<u16> {
    static STATUS: HeaderName = HeaderName::from_static("grpc-status");
    match fields.get(&STATUS)?.to_str().ok()?.parse::<u8>() {
        Ok(0) => None,
        Ok(1) => Some(crate::stats::CLIENT_LEFT),
        Ok(3 | 5..=11 | 16) => Some(400),
        _ => Some(500),
    }
}

/// Whether a field has this item in its list.
pub(crate) fn lists(fields: &HeaderMap, name: &HeaderName, item: &str) -> bool {
    fields.get_all(name).iter().flat_map(items).any(|one| one.eq_ignore_ascii_case(item.as_bytes()))
}

/// Removes `Content-Length` and returns it. It may be repeated, but only with the same value.
pub(crate) fn take_length(fields: &mut HeaderMap) -> Result<Option<u64>, Broken> {
    let malformed = Broken::Malformed("Content-Length is not one number");
    let mut length = None;
    for item in fields.get_all(header::CONTENT_LENGTH).iter().flat_map(items) {
        let digits = str::from_utf8(item).ok().filter(|_| item.iter().all(u8::is_ascii_digit));
        let number = digits.and_then(|digits| digits.parse::<i64>().ok()).ok_or(malformed)? as u64;
        if length.replace(number).is_some_and(|earlier| earlier != number) {
            return Err(malformed);
        }
    }
    if length.is_some() {
        fields.remove(header::CONTENT_LENGTH);
    }
    Ok(length)
}

/// RFC 9112, 3.2 and RFC 9113, 8.3.1.
pub(super) fn take_authority(
    fields: &mut HeaderMap,
    named: Option<&str>,
    version: Version,
) -> Result<HeaderValue, LocalResponse> {
    if fields.get_all(header::HOST).iter().nth(1).is_some() {
        return Err(LocalResponse::bad("the request has more than one Host"));
    }
    match (named, fields.remove(header::HOST)) {
        (Some(named), Some(host))
            if version == Version::HTTP_2 && !host.as_bytes().eq_ignore_ascii_case(named.as_bytes()) =>
        {
            Err(LocalResponse::bad("Host and :authority differ"))
        }
        (Some(named), host) if host.is_some() || version != Version::HTTP_11 => {
            HeaderValue::from_str(named).map_err(|_| LocalResponse::bad("the host is not valid"))
        }
        (None, Some(host)) => Ok(host),
        (None, None) if version == Version::HTTP_10 => Ok(HeaderValue::from_static("")),
        _ => Err(LocalResponse::bad("the request has no Host")),
    }
}

/// The name in an authority: in lower case, and without the port and a last dot.
pub(crate) fn host_name(authority: &[u8]) -> Option<String> {
    let authority = str::from_utf8(authority).ok()?;
    let (name, port) =
        authority.rsplit_once(':').filter(|_| !authority.ends_with(']')).unwrap_or((authority, ""));
    let name = name.strip_suffix('.').unwrap_or(name);
    let valid = match name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(address) => address.parse::<std::net::Ipv6Addr>().is_ok(),
        None => name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.' | b'_')),
    };
    let fits =
        (1..=253).contains(&name.len()) && port.len() <= 5 && port.bytes().all(|byte| byte.is_ascii_digit());
    (valid && fits).then(|| name.to_ascii_lowercase())
}

/// The protocol that a request wants to change to. Other versions of HTTP are not passed on, since their
/// requests would reach the task unchecked.
pub(super) fn upgrade(fields: &HeaderMap) -> Option<HeaderValue> {
    let wanted = fields.get(header::UPGRADE).filter(|_| lists(fields, &header::CONNECTION, "upgrade"))?;
    let is_http = |item: &[u8]| {
        let item = item.to_ascii_lowercase();
        [&b"h2"[..], b"http", b"tls"].iter().any(|start| item.starts_with(start))
    };
    (!items(wanted).any(is_http)).then(|| wanted.clone())
}

/// The last address in `X-Forwarded-For` that is not a trusted proxy. What is before it, the client wrote.
/// If that entry is no address, the result is `0.0.0.0`, so that it does not pass for the proxy.
pub(super) fn forwarded_client(fields: &HeaderMap, peer: IpAddr, routing: &Routing) -> IpAddr {
    let mut client = peer;
    for item in fields.get_all(&FOR).iter().rev().flat_map(|value| items(value).rev()) {
        let text = str::from_utf8(item).unwrap_or_default();
        let address = text.parse().or_else(|_| text.parse().map(|with_port: SocketAddr| with_port.ip()));
        client = address.unwrap_or(IpAddr::from([0; 4])).to_canonical();
        if !routing.trusts(client) {
            break;
        }
    }
    client
}

/// Tells the task where a request came from. `forwarded` is the client behind a trusted proxy.
pub(super) fn add_origin(request: &mut Request, peer: &Peer, forwarded: Option<IpAddr>) {
    let fields = &mut request.fields;
    remove_if(fields, |name| {
        let believed = forwarded.is_some() && !name.as_str().contains(['_', '.']);
        is_harmful(name) || (tells_origin(name) && !believed)
    });
    fields.append(&FOR, peer.address_text.clone());
    let mut real = peer.address_text.clone();
    if let Some(client) = forwarded {
        join(fields, &FOR, b", ");
        real = HeaderValue::try_from(client.to_string()).unwrap_or(real);
    }
    fields.insert(&REAL_IP, real);
    let scheme = if peer.tls_name.is_some() { "https" } else { "http" };
    fields.entry(&PROTO).or_insert(HeaderValue::from_static(scheme));
    fields.entry(&HOST).or_insert_with(|| request.authority.clone());
}

/// What no client may send to a task. CGI turns `Proxy` into the variable HTTP_PROXY, and takes the last two for the
/// body's framing.
pub(crate) fn is_harmful(name: &HeaderName) -> bool {
    matches!(name.as_str(), "proxy-authorization" | "proxy" | "content_length" | "transfer_encoding")
}

/// Makes one field of all with this name.
pub(crate) fn join(fields: &mut HeaderMap, name: &HeaderName, separator: &[u8]) {
    if fields.get_all(name).iter().nth(1).is_some() {
        let values: Vec<&[u8]> = fields.get_all(name).iter().map(HeaderValue::as_bytes).collect();
        if let Ok(joined) = HeaderValue::from_bytes(&values.join(separator)) {
            fields.insert(name, joined);
        }
    }
}

/// Whether the list has this name, or one that is [`alike`].
pub(crate) fn is_among(name: &HeaderName, list: &[HeaderName]) -> bool {
    list.iter().any(|listed| alike(listed.as_ref(), name.as_ref()))
}

/// Whether two names are the same for CGI, PHP and WSGI, which take `_` and `.` for `-`.
pub(crate) fn alike(one: &[u8], other: &[u8]) -> bool {
    let dashed = |byte: &u8| if matches!(byte, b'_' | b'.') { b'-' } else { *byte };
    one.len() == other.len() && one.iter().map(dashed).eq(other.iter().map(dashed))
}

pub(crate) fn remove_if(fields: &mut HeaderMap, unwanted: impl Fn(&HeaderName) -> bool) {
    for name in fields.keys().filter(|name| unwanted(name)).cloned().collect::<Vec<_>>() {
        fields.remove(name);
    }
}

pub(super) fn tells_origin(name: &HeaderName) -> bool {
    let (name, family) = (name.as_str().as_bytes(), b"x-forwarded-");
    let in_family = name.get(..family.len()).is_some_and(|start| alike(start, family));
    in_family || alike(name, b"x-real-ip") || name == b"forwarded"
}

fn items(value: &HeaderValue) -> impl DoubleEndedIterator<Item = &[u8]> {
    value.as_bytes().split(|byte| *byte == b',').map(<[u8]>::trim_ascii)
}
