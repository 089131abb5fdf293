//! Reads request bodies and writes streamed responses.

use axum::body::Body;
use axum::extract::{FromRequest, Request};
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::{Stream, StreamExt};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use serde::Serialize;
use serde::de::DeserializeOwned;
use skep_model::limits::REQUEST_BYTES_MAX;

use crate::http::refusal::Refusal;

/// A JSON body, read with Docker's rules whatever the header `Content-Type` says. An empty body gives the
/// type's default value.
#[derive(Debug)]
pub struct JsonBody<T>(pub T);

impl<S: Sync, T: DeserializeOwned + Default> FromRequest<S> for JsonBody<T> {
    type Rejection = Refusal;

    async fn from_request(request: Request, _state: &S) -> Result<Self, Refusal> {
        Self::read(request.into_body()).await
    }
}

impl<T: DeserializeOwned + Default> JsonBody<T> {
    pub async fn read(body: Body) -> Result<Self, Refusal> {
        let read = Limited::new(body, REQUEST_BYTES_MAX).collect().await;
        let bytes = read.map_err(unreadable)?.to_bytes();
        Ok(Self(skep_rest::read_request(&bytes)?))
    }
}

fn unreadable(error: Box<dyn std::error::Error + Send + Sync>) -> Refusal {
    if error.is::<LengthLimitError>() {
        return Refusal::malformed(format!("the request's body has more than {REQUEST_BYTES_MAX} bytes"));
    }
    Refusal::malformed(format!("the request's body cannot be read: {error}"))
}

/// A response whose body is sent piece by piece.
pub fn streamed(kind: &'static str, pieces: impl Stream<Item = Bytes> + Send + 'static) -> Response {
    let body = Body::from_stream(pieces.map(Ok::<_, std::convert::Infallible>));
    ([(header::CONTENT_TYPE, HeaderValue::from_static(kind))], body).into_response()
}

/// A value as one line of JSON, with a line end.
pub fn json_line(value: &impl Serialize) -> Bytes {
    let mut line = serde_json::to_vec(value).unwrap_or_default();
    line.extend_from_slice(b"\r\n");
    line.into()
}
