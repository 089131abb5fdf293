//! Hands a record to its provider, and has what the providers share.

use http::StatusCode;
use http_body_util::{BodyExt, Limited};
use skep_http::innermost;
use skep_model::{ChallengeRecord, ClusterSpec, DnsProvider, DnsProviderKind};
use skep_runtime::Env;

use super::{cloudflare, hook, rfc2136};
use crate::acme::transport::{ANSWER_BYTES_MAX, client};

/// How much of a provider's answer an error shows.
const SHOWN_CHARS_MAX: usize = 300;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::acme) enum Edit {
    Add,
    Remove,
}

pub(in crate::acme) async fn edit(
    env: &Env,
    spec: &ClusterSpec,
    provider: &DnsProvider,
    record: &ChallengeRecord,
    edit: Edit,
) -> Result<(), String> {
    let client = || client(env, &spec.acme_roots);
    let edited = match provider.kind {
        DnsProviderKind::Rfc2136 => rfc2136::edit(env, provider, record, edit).await,
        DnsProviderKind::Cloudflare => cloudflare::edit(&client().await?, provider, record, edit).await,
        DnsProviderKind::Hook => hook::edit(&client().await?, provider, record, edit).await,
    };
    edited.map_err(|reason| {
        let secret = String::from_utf8_lossy(&provider.secret.0);
        let reason = if secret.is_empty() { reason } else { reason.replace(&*secret, "(secret)") };
        let reason: String = reason.chars().filter(|it| !it.is_control()).take(SHOWN_CHARS_MAX).collect();
        format!("cannot write the TXT record {} ({}): {reason}", record.name, provider.kind.word())
    })
}

pub(super) async fn send(request: reqwest::RequestBuilder) -> Result<(StatusCode, bytes::Bytes), String> {
    let response = request.send().await.map_err(|error| innermost(&error))?;
    let (parts, body) = http::Response::<reqwest::Body>::from(response).into_parts();
    let body = Limited::new(body, ANSWER_BYTES_MAX).collect().await.map_err(|error| innermost(&*error))?;
    Ok((parts.status, body.to_bytes()))
}

pub(super) fn with_json(
    request: reqwest::RequestBuilder,
    body: &serde_json::Value,
) -> reqwest::RequestBuilder {
    request.header(http::header::CONTENT_TYPE, "application/json").body(body.to_string())
}

/// A name, and the names above it.
pub(super) fn and_parents(name: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(name), |name| Some(name.split_once('.')?.1))
}
