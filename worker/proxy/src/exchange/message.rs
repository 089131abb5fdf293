//! The heads of requests and responses. Their fields hold nothing that frames a body or belongs to one
//! connection: each side writes those anew.

use bytes::Bytes;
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
    /// The path and query to pass on. At first they are as the client wrote them.
    target: String,
    path_end: usize,
    /// The normal form of the path, if that differs.
    normal_path: Option<String>,
    /// Bytes at the start of the path that are not passed on.
    pub(super) stripped: usize,
    pub(crate) fields: HeaderMap,
    pub(crate) length: Length,
    /// The protocol that the client wants to change to.
    pub(crate) upgrade: Option<HeaderValue>,
    pub(crate) takes_trailers: bool,
    pub(crate) spelling: Spelling,
}

pub(crate) struct Response {
    pub(crate) status: StatusCode,
    /// With `Length::Absent`, they may have the `Content-Length` of a body that is not sent.
    pub(crate) fields: HeaderMap,
    pub(crate) length: Length,
    pub(crate) spelling: Spelling,
}

/// How an HTTP/1 head was written, where that is not the usual way. It should not matter, but some programs know only one.
#[derive(Default)]
pub(crate) struct Spelling {
    pub(crate) names: Vec<Bytes>,
    pub(crate) reason: Option<Bytes>,
}

impl Response {
    pub(crate) fn new(status: StatusCode, fields: HeaderMap, length: Length) -> Self {
        Self { status, fields, length, spelling: Spelling::default() }
    }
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
            return Err(LocalResponse::not_allowed("CONNECT is not supported"));
        }
        let authority = fields::take_authority(&mut fields, authority, version)?;
        // Health checks send no host.
        let host = fields::host_name(authority.as_bytes()).or_else(|| authority.is_empty().then(String::new));
        let host = host.ok_or_else(|| LocalResponse::bad("the host is not valid"))?;
        if target == "*" && method == Method::OPTIONS {
            return Err(LocalResponse::options());
        }
        let (path_end, normal_path) = read_target(target)?;
        let upgrade = fields::upgrade(&fields).filter(|_| version == Version::HTTP_11 && length.is_empty());
        let takes_trailers = fields::lists(&fields, &header::TE, "trailers");
        fields::remove_hop_by_hop(&mut fields);
        Ok(Self {
            method,
            version,
            authority,
            host,
            target: target.to_owned(),
            path_end,
            normal_path,
            spelling: Spelling::default(),
            stripped: 0,
            fields,
            length,
            upgrade,
            takes_trailers,
        })
    }

    /// In its normal form.
    pub(crate) fn path(&self) -> &str {
        self.normal_path.as_deref().unwrap_or(&self.target[..self.path_end])
    }

    pub(super) fn normal_target(&self) -> String {
        [self.path(), &self.target[self.path_end..]].concat()
    }

    pub(super) fn is_respelled(&self) -> bool {
        self.normal_path.is_some()
    }

    /// Keeps the client's spelling of the path only if every server finds it below `prefix`, and in no other route. That is
    /// so if it begins with the prefix itself, and has no dot segments or these cannot matter.
    pub(super) fn settle_path(&mut self, prefix: &str, takes_dots: bool) {
        let Some(normal) = &self.normal_path else { return };
        let written = &self.target[..self.path_end];
        let is_below =
            written.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
        if !is_below || (!takes_dots && path::has_dots(written)) {
            (self.path_end, self.target) = (normal.len(), self.normal_target());
            self.normal_path = None;
        }
    }

    /// The path and query to pass on, in two parts.
    pub(crate) fn target(&self) -> [&str; 2] {
        let rest = &self.target[self.stripped..];
        [if rest.starts_with('/') { "" } else { "/" }, rest]
    }
}

/// Returns the length of the path, and its normal form if that differs.
fn read_target(target: &str) -> Result<(usize, Option<String>), LocalResponse> {
    if target.len() > limits::TARGET_BYTES {
        return Err(LocalResponse::text(StatusCode::URI_TOO_LONG, "the path and query are too long"));
    }
    let (path, query) = target.split_at(target.find('?').unwrap_or(target.len()));
    let clean = query.bytes().all(|byte| byte > b' ' && byte != 0x7f && byte != b'#');
    let normal =
        path::normal(path).filter(|_| clean).ok_or_else(|| LocalResponse::bad("the path is not valid"))?;
    Ok((path.len(), (normal != path).then(|| normal.into_owned())))
}
