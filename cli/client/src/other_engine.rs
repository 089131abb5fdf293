//! Calls the API of another engine.
//!
//! Paths have no version here: an older Docker refuses the version that Skep's own client asks for, and answers in
//! its own newest one if none is named. Nor does the rest of [`crate::Client`] fit: it ends calls to a daemon that seems to
//! hang, and its errors give advice about Skep's daemon.

use std::path::PathBuf;

use http::{Method, Request, StatusCode, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_rest::ErrorMessage;
use tokio::net::UnixStream;

use crate::body::{Body, body_of};
use crate::connections::start_http;
use crate::failure::Failure;

/// An engine with Docker's API on a Unix socket.
#[derive(Debug)]
pub struct Engine {
    host: String,
    socket: PathBuf,
    /// The flag that names it, with what comes before its value.
    flag: &'static str,
}

impl Engine {
    pub fn new(host: &str, flag: &'static str) -> Result<Self, Failure> {
        let path = host.strip_prefix("unix://").filter(|path| path.starts_with('/'));
        let path = path.ok_or_else(|| {
            Failure::Invalid(format!("'{host}' is not a socket: use {flag}unix:///var/run/docker.sock"))
        })?;
        Ok(Self { host: host.to_owned(), socket: path.into(), flag })
    }

    /// The list at a path. Docker writes an empty one as null.
    pub async fn list(&self, path: &str) -> Result<Vec<Value>, Failure> {
        Ok(self.get::<Option<Vec<Value>>>(path).await?.unwrap_or_default())
    }

    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        self.json(Method::GET, path, &Value::Null).await
    }

    /// Makes a call. Null stands for no body, in the request and in the answer.
    pub async fn json<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: &Value,
    ) -> Result<T, Failure> {
        let failed = |error: &dyn std::fmt::Display| self.failed(&method, path, error);
        let text = if body.is_null() { String::new() } else { body.to_string() };
        let body = body_of(text.into());
        let answer = self.send(method.clone(), path, "application/json", body).await?;
        let bytes = answer.collect().await.map_err(|error| failed(&error))?.to_bytes();
        serde_json::from_slice(if bytes.is_empty() { b"null" } else { &bytes })
            .map_err(|error| failed(&error))
    }

    /// Sends a body of this content type, and returns the answer as a stream.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        kind: &str,
        body: Body,
    ) -> Result<Incoming, Failure> {
        let stream = UnixStream::connect(&self.socket).await.map_err(|error| {
            let advice = "is this the socket of a running engine? Name another one with";
            Failure::Invalid(format!(
                "cannot connect to {}: {error}: {advice} {}unix://PATH",
                self.host, self.flag
            ))
        })?;
        let failed = |error: &dyn std::fmt::Display| self.failed(&method, path, error);
        let mut sender = start_http(Box::new(stream)).await.map_err(|error| failed(&error))?;
        let request = Request::builder().method(&method).uri(path).header(header::HOST, "docker");
        let request =
            request.header(header::CONTENT_TYPE, kind).body(body).map_err(|error| failed(&error))?;
        let response = sender.send_request(request).await.map_err(|error| failed(&error))?;
        let status = response.status();
        if status.is_success() || status == StatusCode::NOT_MODIFIED {
            return Ok(response.into_body());
        }
        let body = response.into_body().collect().await.map_err(|error| failed(&error))?.to_bytes();
        let said = serde_json::from_slice::<ErrorMessage>(&body).map(|error| error.message);
        Err(failed(&said.unwrap_or_else(|_| status.to_string())))
    }

    fn failed(&self, method: &Method, path: &str, error: &dyn std::fmt::Display) -> Failure {
        Failure::operation(format!("the answer of {} to {method} {path}", self.host), error)
    }
}
