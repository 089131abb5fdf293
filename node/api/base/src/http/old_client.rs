//! Refuses Skep's clients from before the last release.

use axum::extract::Request;
use axum::http::{StatusCode, header};
use skep_model::version::TooOld;

use crate::http::incoming::Incoming;
use crate::http::refusal::Refusal;

/// Returns the request, unless such a client has sent it.
pub(super) async fn admit(request: Request) -> Result<Request, Refusal> {
    if !is_from_old_client(&request) {
        return Ok(request);
    }
    // Those clients take 400, 404, 501 and 503 for "no such object" here and there, and would not print the message.
    let refusal = Refusal::new(StatusCode::UPGRADE_REQUIRED, TooOld::Client);
    Incoming::new(request.into_body()).settle(Err(refusal)).await
}

/// Up to 0.5.0, the client stated no version. It is recognised by its host name, its API version and the headers that it never
/// sent with a plain call.
///
/// The client of 0.6.0 also leaves out `User-Agent`, but only with `Connection` or with a path that has no version. HTTP libraries
/// without a `User-Agent` send one of the other headers.
fn is_from_old_client(request: &Request) -> bool {
    let headers = request.headers();
    let never_sent = [header::USER_AGENT, header::CONNECTION, header::ACCEPT, header::ACCEPT_ENCODING];
    headers.get(header::HOST).is_some_and(|host| host == "skep")
        && request.uri().path().starts_with("/v1.51/")
        && !never_sent.iter().any(|name| headers.contains_key(name))
}
