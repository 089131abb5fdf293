//! The heads of requests and responses. Their fields hold nothing that frames a body or belongs to one
//! connection: each side writes those anew.

use http::{HeaderMap, HeaderValue, Method, StatusCode, Version, header};

use super::{LocalResponse, fields};
use crate::limits;
use crate::routing::path;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Length {
    /// There is no body.
    Absent,
    Known(u64),
    Unknown,
}

pub(crate) struct Request {
    pub(crate) method: Method,
    pub(crate) version: Version,
    /// Host and port as the client wrote them.
    pub(crate) authority: HeaderValue,
    /// In lower case, without the port.
    pub(crate) host: String,
    /// The normal path, and the query.
    target: String,
    path_end: usize,
    /// Bytes at the start of the path that are not passed on.
    pub(super) stripped: usize,
    pub(crate) fields: HeaderMap,
    pub(crate) length: Length,
    /// The protocol that the client wants to change to.
    pub(crate) upgrade: Option<HeaderValue>,
    pub(crate) takes_trailers: bool,
}

pub(crate) struct Response {
    pub(crate) status: StatusCode,
    /// With `Length::Absent`, they may have the `Content-Length` of a body that is not sent.
    pub(crate) fields: HeaderMap,
    pub(crate) length: Length,
}

impl Length {
    pub(crate) fn is_empty(self) -> bool {
        matches!(self, Self::Absent | Self::Known(0))
    }
}

impl Request {
    /// An authority from the target, or from HTTP/2's `:authority`, takes the place of `Host`.
    pub(crate) fn new(
        (method, version): (Method, Version),
        authority: Option<&str>,
        target: &str,
        mut fields: HeaderMap,
        length: Length,
    ) -> Result<Self, LocalResponse> {
        if method == Method::CONNECT {
            return Err(LocalResponse::text(StatusCode::METHOD_NOT_ALLOWED, "CONNECT is not supported"));
        }
        let authority = fields::take_authority(&mut fields, authority, version)?;
        let host = fields::host_name(authority.as_bytes())
            .ok_or_else(|| LocalResponse::bad("the host is not valid"))?;
        let (target, path_end) = normal_target(target)?;
        let upgrade = fields::upgrade(&fields).filter(|_| version == Version::HTTP_11 && length.is_empty());
        let takes_trailers = fields::lists(&fields, &header::TE, "trailers");
        fields::remove_hop_by_hop(&mut fields);
        Ok(Self {
            method,
            version,
            authority,
            host,
            target,
            path_end,
            stripped: 0,
            fields,
            length,
            upgrade,
            takes_trailers,
        })
    }

    pub(crate) fn path(&self) -> &str {
        &self.target[..self.path_end]
    }

    /// The path and query to pass on, in two parts.
    pub(crate) fn target(&self) -> [&str; 2] {
        let rest = &self.target[self.stripped..];
        [if rest.starts_with('/') { "" } else { "/" }, rest]
    }
}

fn normal_target(target: &str) -> Result<(String, usize), LocalResponse> {
    if target.len() > limits::TARGET_BYTES {
        return Err(LocalResponse::text(StatusCode::URI_TOO_LONG, "the path and query are too long"));
    }
    let (path, query) = target.split_at(target.find('?').unwrap_or(target.len()));
    let clean = query.bytes().all(|byte| byte > b' ' && byte != 0x7f && byte != b'#');
    let path =
        path::normal(path).filter(|_| clean).ok_or_else(|| LocalResponse::bad("the path is not valid"))?;
    Ok(([&path, query].concat(), path.len()))
}
