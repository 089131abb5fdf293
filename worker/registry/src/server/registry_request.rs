//! Requests to a registry.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures::TryStreamExt;
use reqwest::header::{CONTENT_LENGTH, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Body, Method, Url};
use tokio_util::io::ReaderStream;

use crate::Error;
use crate::access::Login;

/// How many bytes of a file are read at a time.
const PIECE: usize = 256 << 10;

/// A request to a registry.
#[derive(Clone, Debug)]
pub(crate) struct RegistryRequest {
    /// The image or blob, for messages.
    pub(crate) what: String,
    pub(crate) method: Method,
    pub(crate) target: Target,
    pub(crate) headers: HeaderMap,
    pub(crate) payload: Payload,
    pub(crate) login: Login,
    /// The permissions that the token needs, such as `repository:library/nginx:pull`.
    pub(crate) scopes: Vec<String>,
}

/// The target of a request.
#[derive(Clone, Debug)]
pub(crate) enum Target {
    /// A path below `/v2/`.
    Path(String),
    /// A URL that the registry returned.
    Url(Url),
}

/// The body of a request.
#[derive(Clone, Debug)]
pub(crate) enum Payload {
    Nothing,
    Bytes(Bytes),
    /// A file. `sent` counts the bytes that were sent so far.
    File {
        path: PathBuf,
        size: u64,
        sent: Arc<AtomicU64>,
    },
}

impl RegistryRequest {
    /// The same request without its login. None if it has none, or needs more than the right to pull.
    pub(crate) fn anonymous(&self) -> Option<Self> {
        let only_reads = self.scopes.iter().all(|scope| scope.ends_with(":pull"));
        let has_login = !self.login.credentials().is_empty();
        (only_reads && has_login).then(|| Self { login: Login::anonymous(), ..self.clone() })
    }

    pub(crate) fn header(mut self, name: HeaderName, value: &str) -> Self {
        if let Ok(value) = HeaderValue::from_str(value) {
            self.headers.insert(name, value);
        }
        self
    }
}

impl Payload {
    /// Creates the body. Each call starts at the beginning of the content.
    pub(super) async fn body(&self) -> Result<Option<(Body, HeaderMap)>, Error> {
        let mut headers = HeaderMap::new();
        match self {
            Self::Nothing => Ok(None),
            Self::Bytes(bytes) => {
                // hyper leaves the length out if it is 0, which Google's registries answer with 411.
                headers.insert(CONTENT_LENGTH, bytes.len().into());
                Ok(Some((bytes.clone().into(), headers)))
            }
            Self::File { path, size, sent } => {
                let file = tokio::fs::File::open(path).await;
                let file = file.map_err(|source| Error::File { path: path.clone(), source })?;
                sent.store(0, Ordering::Relaxed);
                let sent = Arc::clone(sent);
                let count = move |piece: &Bytes| {
                    sent.fetch_add(piece.len() as u64, Ordering::Relaxed);
                };
                // Many registries need to know the length in advance.
                headers.insert(CONTENT_LENGTH, (*size).into());
                Ok(Some((
                    Body::wrap_stream(ReaderStream::with_capacity(file, PIECE).inspect_ok(count)),
                    headers,
                )))
            }
        }
    }
}
