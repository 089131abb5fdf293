//! Gets tokens from the token server of a registry.

use std::time::{Duration, Instant};

use reqwest::Url;
use reqwest::header::{AUTHORIZATION, HeaderValue};
use serde::Deserialize;

use super::login::{Login, secret};
use crate::Error;
use crate::server::{FailedAttempt, RegistryRequest, Transport, body, refusal};

/// How long a token is valid if its answer does not say. The value comes from the token specification.
const USUAL_LIFE: Duration = Duration::from_secs(60);
/// The longest time for which a token is cached. Registries use minutes.
const LONGEST_LIFE: Duration = Duration::from_secs(24 * 3600);
/// The client name that is sent to token servers.
const CLIENT: &str = "skep";
/// The largest answer that is accepted from a token server, in bytes.
const ANSWER_LIMIT: u64 = 1 << 20;

/// A token from a token server.
#[derive(Clone, Debug)]
pub(crate) struct Token {
    pub(crate) header: HeaderValue,
    /// When to get a new token: shortly before this one expires.
    pub(crate) renew: Instant,
    /// Replaces the password in later requests.
    pub(crate) identity_token: Option<String>,
}

#[derive(Deserialize)]
struct TokenResponse {
    #[serde(default)]
    token: Option<String>,
    #[serde(default)]
    access_token: Option<String>,
    #[serde(default)]
    expires_in: Option<f64>,
    #[serde(default)]
    refresh_token: Option<String>,
}

/// Gets a token for these scopes. With `offline`, also requests an identity token, which not every server
/// issues.
pub(crate) async fn fetch(
    transport: &Transport,
    (realm, service): (&str, &str),
    ask: &RegistryRequest,
    scopes: &[String],
    offline: bool,
) -> Result<Token, FailedAttempt> {
    let (login, what) = (&ask.login, &ask.what);
    let malformed = |reason: String| Error::Malformed {
        registry: transport.name.clone(),
        what: what.clone(),
        reason: format!("its token server: {reason}"),
    };
    let realm = Url::parse(realm).map_err(|error| malformed(format!("\"{realm}\" is not a URL: {error}")))?;
    let has_secrets = !login.credentials().is_empty();
    if has_secrets && realm.scheme() != "https" && transport.base.scheme() == "https" && !transport.insecure {
        return Err(malformed(format!("credentials are not sent to {realm} without encryption")).into());
    }
    let request = request(transport, realm, service, login, scopes, offline);
    let response = transport.send(request).await?;
    if !response.status().is_success() {
        return Err(refusal(&transport.name, what, response).await);
    }
    let bytes = body(&transport.name, response, what, ANSWER_LIMIT).await?;
    Token::read(&bytes).map_err(|reason| malformed(reason).into())
}

impl Token {
    /// Reads the answer of a token server.
    pub(crate) fn read(bytes: &[u8]) -> Result<Self, String> {
        let answer: TokenResponse = serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
        let text = answer.token.or(answer.access_token).filter(|text| !text.is_empty());
        let header = text.and_then(|text| secret(&format!("Bearer {text}")));
        let header = header.ok_or("the answer contains no token")?;
        let identity_token = answer.refresh_token.filter(|text| !text.is_empty());
        Ok(Self { header, renew: Instant::now() + life(answer.expires_in), identity_token })
    }
}

fn request(
    transport: &Transport,
    mut realm: Url,
    service: &str,
    login: &Login,
    scopes: &[String],
    offline: bool,
) -> reqwest::RequestBuilder {
    let identity = &login.credentials().identity_token;
    if !identity.is_empty() {
        let mut form = Url::clone(&transport.base);
        form.query_pairs_mut()
            .clear()
            .append_pair("grant_type", "refresh_token")
            .append_pair("service", service)
            .append_pair("client_id", CLIENT)
            .append_pair("scope", &scopes.join(" "))
            .append_pair("refresh_token", identity);
        let form = form.query().unwrap_or_default().to_owned();
        let kind = "application/x-www-form-urlencoded";
        return transport.client.post(realm).header(reqwest::header::CONTENT_TYPE, kind).body(form);
    }
    let basic = login.basic();
    {
        let mut query = realm.query_pairs_mut();
        if !service.is_empty() {
            query.append_pair("service", service);
        }
        for scope in scopes {
            query.append_pair("scope", scope);
        }
        if basic.is_some() {
            query.append_pair("account", &login.credentials().username);
        }
        if offline {
            query.append_pair("offline_token", "true").append_pair("client_id", CLIENT);
        }
    }
    let request = transport.client.get(realm);
    match basic {
        Some(header) => request.header(AUTHORIZATION, header),
        None => request,
    }
}

fn life(expires_in: Option<f64>) -> Duration {
    let stated = expires_in.filter(|seconds| *seconds >= 1.0);
    let life = stated.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()).unwrap_or(USUAL_LIFE);
    life.min(LONGEST_LIFE).mul_f64(0.9)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_that_does_not_say_its_life_lasts_a_minute() {
        let minute = Duration::from_secs(54);
        for stated in [None, Some(0.0), Some(-5.0), Some(f64::NAN)] {
            assert_eq!(life(stated), minute, "{stated:?}");
        }
        assert_eq!(life(Some(300.0)), Duration::from_secs(270));
        assert!(life(Some(f64::MAX)) <= LONGEST_LIFE);
    }
}
