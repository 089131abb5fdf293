//! Answers several reads at once, which spares a distant client their round trips. Docker's API has no such call.

use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Request, Uri, header};
use axum::{Json, Router};
use futures::{StreamExt, TryStreamExt, stream};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_model::limits;
use skep_rest::BatchAnswer;
use tower::ServiceExt;

use crate::access::Peer;

const AT_ONCE: usize = 16;

/// All calls of the API, each behind its own rule.
#[derive(Clone)]
pub(crate) struct Calls(pub(crate) Router);

/// Makes reads with the caller and the headers of a request.
pub(crate) struct Batch {
    calls: Router,
    headers: HeaderMap,
    peer: Option<Arc<Peer>>,
}

/// `GET /batch?path=`.
pub(crate) async fn read(batch: Batch, params: Params) -> Result<Json<Vec<BatchAnswer>>, Refusal> {
    Ok(Json(batch.read(params.all("path").map(str::to_owned).collect()).await?))
}

impl<S: Sync> FromRequestParts<S> for Batch {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _state: &S) -> Result<Self, Refusal> {
        let Calls(calls) =
            parts.extensions.remove().ok_or_else(|| Refusal::malformed("batches cannot be nested"))?;
        let mut headers = parts.headers.clone();
        // The warning of a stale answer would be lost.
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
        Ok(Self { calls, headers, peer: parts.extensions.get().cloned() })
    }
}

impl Batch {
    /// The reads begin, and are answered, in the order of the paths.
    pub(crate) async fn read(self, paths: Vec<String>) -> Result<Vec<BatchAnswer>, Refusal> {
        if paths.len() > limits::BATCHED_READS_MAX {
            return Err(Refusal::malformed(format!(
                "a batch has at most {} paths",
                limits::BATCHED_READS_MAX
            )));
        }
        let mut answers = Vec::new();
        for path in paths {
            answers.push(answer(self.calls.clone(), self.request(&path)?));
        }
        stream::iter(answers).buffered(AT_ONCE).try_collect().await
    }

    fn request(&self, path: &str) -> Result<Request<Body>, Refusal> {
        let uri = path.parse::<Uri>().ok().filter(|uri| is_batched(uri.path()));
        let mut read = Request::new(Body::empty());
        *read.uri_mut() =
            uri.ok_or_else(|| Refusal::malformed(format!("'{path}' cannot be read in a batch")))?;
        read.headers_mut().clone_from(&self.headers);
        if let Some(peer) = &self.peer {
            read.extensions_mut().insert(Arc::clone(peer));
        }
        Ok(read)
    }
}

/// Only reads with a short answer, and no streams.
fn is_batched(path: &str) -> bool {
    matches!(
        Vec::from_iter(path.split('/'))[..],
        ["", "info" | "services" | "tasks" | "routes"]
            | ["", "swarm", "volumes"]
            | ["", "doctor", "host"]
            | ["", "doctor", "ports", _]
            | ["", "stacks", _, "ticket"]
            | ["", "distribution" | "images", _, .., "json"]
    )
}

async fn answer(calls: Router, read: Request<Body>) -> Result<BatchAnswer, Refusal> {
    let Ok(response) = calls.oneshot(read).await;
    let status = response.status().as_u16();
    let body = to_bytes(response.into_body(), usize::MAX).await.map_err(Refusal::malformed)?;
    Ok(BatchAnswer { status, body: String::from_utf8_lossy(&body).into_owned() })
}
