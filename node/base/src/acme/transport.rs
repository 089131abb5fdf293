//! HTTP for instant-acme. That passes over `Retry-After`, so rate limits and outages become errors here.

use std::pin::Pin;
use std::time::{Duration, UNIX_EPOCH};

use bytes::Bytes;
use http::{Request, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient, Problem};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use skep_http::{client_builder, innermost, is_unknown_issuer, system_roots, tls_trusting};
use skep_manager::routes::AcmeError;
use skep_runtime::Env;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
pub(super) const ANSWER_BYTES_MAX: usize = 1 << 20;
/// For a rate limit without `Retry-After`.
pub(super) const LIMIT_DEFAULT: Duration = Duration::from_secs(3_600);

#[derive(Clone)]
pub(super) struct Transport {
    env: Env,
    client: reqwest::Client,
}

/// Trusts the host's root certificates, and these in PEM.
pub(super) async fn client(env: &Env, roots: &str) -> Result<reqwest::Client, String> {
    let mut trusted = env.spawn_blocking("certificates", system_roots).await.unwrap_or_default();
    trusted.extend(CertificateDer::pem_slice_iter(roots.as_bytes()).flatten());
    let tls = tls_trusting(trusted).map_err(|error| innermost(&error))?;
    client_builder(tls).timeout(REQUEST_TIMEOUT).build().map_err(|error| innermost(&error))
}

impl Transport {
    pub(super) async fn open(env: &Env, roots: &str) -> Result<Box<dyn HttpClient>, AcmeError> {
        Ok(Box::new(Self {
            env: env.clone(),
            client: client(env, roots).await.map_err(AcmeError::Unavailable)?,
        }))
    }

    async fn send(self, request: Request<BodyWrapper<Bytes>>) -> Result<BytesResponse, AcmeError> {
        let (head, body) = request.into_parts();
        let Ok(body) = body.collect().await;
        let request = self
            .client
            .request(head.method, head.uri.to_string())
            .headers(head.headers)
            .body(body.to_bytes());
        let response = request.send().await.map_err(|error| unavailable(&error))?;
        let (parts, body) = http::Response::<reqwest::Body>::from(response).into_parts();
        let body = Limited::new(body, ANSWER_BYTES_MAX)
            .collect()
            .await
            .map_err(|error| unavailable(&*error))?
            .to_bytes();
        if parts.status != StatusCode::TOO_MANY_REQUESTS && !parts.status.is_server_error() {
            return Ok(BytesResponse { parts, body: Box::new(body) });
        }
        let detail = serde_json::from_slice::<Problem>(&body).ok().and_then(|problem| problem.detail);
        let reason = format!(
            "the ACME server answered {}: {}",
            parts.status,
            detail.as_deref().unwrap_or("no reason")
        );
        let wait = parts.headers.get(header::RETRY_AFTER).and_then(|value| self.wait(value.to_str().ok()?));
        Err(match wait {
            None if parts.status.is_server_error() => AcmeError::Unavailable(reason),
            wait => limit(reason, wait.unwrap_or(LIMIT_DEFAULT)),
        })
    }

    /// `Retry-After` is seconds or a date (RFC 9110, 10.2.3).
    fn wait(&self, text: &str) -> Option<Duration> {
        let now = UNIX_EPOCH + Duration::from_nanos(self.env.now().as_nanos());
        let until = || Some(httpdate::parse_http_date(text).ok()?.duration_since(now).unwrap_or_default());
        text.trim().parse().ok().map(Duration::from_secs).or_else(until)
    }
}

impl HttpClient for Transport {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let sending = self.clone().send(request);
        Box::pin(async move { sending.await.map_err(|error| Error::Other(Box::new(error))) })
    }
}

/// Only its wording tells what a limit counts. Let's Encrypt's limits for a name or domain speak of certificates or of
/// authorizations; those for an account or an address do not.
pub(super) fn limit(reason: String, wait: Duration) -> AcmeError {
    let text = reason.to_ascii_lowercase();
    let for_all = !["certificate", "authorization", "validation"].iter().any(|word| text.contains(word));
    AcmeError::Limited { reason, wait, for_all }
}

fn unavailable(error: &(dyn std::error::Error + 'static)) -> AcmeError {
    let reason = innermost(error);
    let hint = if is_unknown_issuer(error) {
        "; pass its root certificate to skep swarm update --acme-ca"
    } else {
        ""
    };
    AcmeError::Unavailable(format!("cannot reach the ACME server: {reason}{hint}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_limit_of_the_account_or_the_server_stops_all_names() {
        for (detail, wanted) in [
            ("too many new registrations (10) from this IP address", true),
            ("too many new orders (300) from this account", true),
            ("no reason", true),
            ("too many failed authorizations (5) for a.example.com", false),
            ("too many certificates (50) already issued for example.com", false),
        ] {
            let found = limit(detail.into(), LIMIT_DEFAULT);
            assert!(matches!(found, AcmeError::Limited { for_all, .. } if for_all == wanted), "{detail}");
        }
    }
}
